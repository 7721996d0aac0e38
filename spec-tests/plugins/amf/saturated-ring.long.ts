import { amfFailover } from '../../system/interop/amf-failover.js';

// The flood takes all CPUs from the tests that would run beside it.
describe('AMF on three hosts whose ring is saturated @alone', function () {
  amfFailover.call(this, true);
});
