import { deflateSync, inflateSync } from 'node:zlib';
import { records } from './engine.js';
import { Parcel, Records } from './records.proto.js';

// The messages are compressed, so neither version can read the other's.
export default records('2.0.0', {
  ...Records.Send,
  request: {
    encode: (parcel) => deflateSync(Parcel.encode(parcel)),
    decode: (bytes) => Parcel.decode(inflateSync(bytes)),
  },
});
