import { capability } from '../../../host/contract/tokens.js';
import { COORDINATION_SERVICE } from '../protocol/service.js';
import type { CoordinationEngine } from './index.js';

export const COORDINATION = capability<CoordinationEngine>(COORDINATION_SERVICE.name);
