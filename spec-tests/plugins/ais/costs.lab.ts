import { costRows } from './costs.js';

describe('what the services of the SA Forum cost', costRows);
