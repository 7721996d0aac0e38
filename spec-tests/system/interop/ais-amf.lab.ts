import { amfFailover } from './amf-failover.js';

describe('AMF on three hosts', function () {
  amfFailover.call(this, false);
});
