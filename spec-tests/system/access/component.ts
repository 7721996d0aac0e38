// An AMF component that tries calls beyond its own name once it is active, and prints their outcomes.
import { connect } from 'chorale';
import { AmfLibrary, RecommendedRecovery } from 'chorale/amf';
import { B_01_01 } from 'chorale/sdk/library';

const outcome = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'done',
    ({ code, spec }: { code: unknown; spec?: string }) => spec?.replace('SA_AIS_', '') ?? String(code),
  );

const amf = await new AmfLibrary().initialize(
  {
    componentTerminate: () => void process.stdout.write('', () => process.exit()),
    csiRemove: (invocation) => void amf.response(invocation, 'OK'),
    csiSet: async (invocation, _name, _state, { csiName }) => {
      await amf.response(invocation, 'OK');
      const outcomes = {
        other: await outcome(amf.componentErrorReport(`${name}2`, 0n, RecommendedRecovery.COMPONENT_RESTART)),
        node: await outcome(amf.componentErrorReport(name, 0n, RecommendedRecovery.NODE_FAILOVER)),
        state: await outcome(amf.haStateGet(name, csiName!)),
        map: await outcome(connect()),
      };
      console.log(
        `outcomes: ${Object.entries(outcomes)
          .map((pair) => pair.join(' '))
          .join(', ')}`,
      );
    },
  },
  B_01_01,
  { dispatch: 'automatic' },
);
const name = amf.componentNameGet();
await amf.componentRegister(name);
