import { costRows } from '../costs.js';
import { inC } from './libraries.js';

describe('what the services of the SA Forum cost in C', () => inC(costRows));
