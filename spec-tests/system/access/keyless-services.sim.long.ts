import { keylessServices } from './keyless-services.js';

describe('AMF and deployed services on a ring without a key', function () {
  keylessServices.call(this, 'long');
});
