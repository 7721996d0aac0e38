export { httpAnswers } from './answers.js';
export { HttpService } from './http-service.js';
export { RateHistory } from '../overview/rate-history.js';
