export { httpAnswers } from './answers.js';
export { HttpService } from './http-service.js';
