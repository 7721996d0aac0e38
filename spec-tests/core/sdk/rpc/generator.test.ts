import { expect } from 'chai';
import { generateCodec } from '../../../../core/cli/proto.js';
import { ProtoError } from '../../../../core/cli/proto-source.js';

const rpc = (options: string, types = '(A) returns (A)'): string =>
  `service S { option (chorale.id) = 60; rpc One${types} { ${options} } }`;
const ORDERED = 'option (chorale.ordered) = 1;';

describe('a service in a .proto file', () => {
  const refusals: readonly [what: string, proto: string, text: RegExp][] = [
    ['no id', 'service S {}', /service S needs an id from 51 to 63/],
    ["one of Chorale's ids", 'service S { option (chorale.id) = 3; }', /needs an id/],
    ['a bad name', 'service S { option (chorale.id) = 60; option (chorale.name) = "a b"; }', /needs a name/],
    ['a misspelled option', 'service S { option (chorale.ids) = 60; }', /only id and name/],
    ["a message's name", 'message SClient {} service S { option (chorale.id) = 60; }', /needs the name SClient/],
    ['a second service', 'service S {} service T {}', /one service/],
    ['an rpc without a kind', rpc(''), /rpc One needs one of the options/],
    ['an rpc with two kinds', rpc(`${ORDERED} option (chorale.local) = 2;`), /needs one of the options/],
    ['a large number', rpc('option (chorale.local) = 1023;'), /from 0 to 1022/],
    ['a number twice', rpc(`${ORDERED} } rpc Two(A) returns (A) { ${ORDERED}`), /One and Two with the same number 1/],
    ['a stream of requests', rpc(ORDERED, '(stream A) returns (A)'), /takes a stream/],
    ['a stream with the number 0', rpc('option (chorale.local) = 0;', '(A) returns (stream A)'), /from 1 to/],
    ['a field with the number 0', 'message B { bool b = 0; }', /B.b has the number 0; give one from 1/],
    ['a field number of 30 bits', 'message B { bool b = 536870912; }', /to 536870911/],
    ['a change with the number 7', rpc('option (chorale.change) = 7;'), /from 8 to/],
    [
      'rpcs of two engines',
      rpc(`${ORDERED} } rpc Two(A) returns (A) { option (chorale.read) = 8;`),
      /Two for a SessionEngine/,
    ],
    ['a stream of a session', rpc('option (chorale.read) = 8;', '(A) returns (stream A)'), /send notices/],
    [
      'two rpcs for one method',
      rpc(
        `${ORDERED} } rpc Then(A) returns (A) { option (chorale.local) = 2; } rpc Then_(A) returns (A) { option (chorale.local) = 3;`,
      ),
      /both need the name then_/,
    ],
    ['an unknown message', rpc(ORDERED, '(Missing) returns (A)'), /Missing/],
  ];
  for (const [what, proto, text] of refusals) {
    it(`is refused with ${what}`, () => {
      const file = `syntax = "proto3"; import "chorale.proto"; message A {} ${proto}`;
      expect(() => generateCodec(file, 'x.proto')).to.throw(ProtoError, text);
    });
  }

  it('is refused without the import that protoc needs', () => {
    const file = `syntax = "proto3"; message A {} ${rpc(ORDERED)}`;
    expect(() => generateCodec(file, 'x.proto')).to.throw(ProtoError, /add: import "chorale.proto";/);
  });
});
