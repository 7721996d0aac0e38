import { defineConditions } from 'chorale/sdk/engine';

export const AMF = defineConditions({
  'amf-starts-nothing': {
    severity: 'critical',
    follows: ['state-directory-unwritable', 'quorum-lost', 'fence-stuck', 'fence-pending'],
    text: 'AMF starts nothing on this node, because {obstacle}',
    notes:
      "Either [another partition may be active](data/durable-state.md#when-a-service-waits), the start records' disk " +
      'fails, or the node has another AMF file on a [ring without a key](security.md#a-ring-without-a-key).',
  },
  'amf-component-failed': {
    severity: 'critical',
    text: 'AMF cannot start or stop {components}: see the log of that node, then chorale amf repaired',
    notes: 'Remove the cause and kill its processes first.',
  },
  'amf-leftover-active': {
    severity: 'critical',
    follows: ['node-absent ({host})'],
    text: '{components} may still be active on {host}: stop it by hand, or run chorale fence node {host}',
    notes: 'Its [work waits](failover/applications.md#leftovers-in-amf).',
  },
  'amf-change-not-stored': {
    severity: 'warning',
    follows: ['state-directory-unwritable', 'quorum-lost'],
    text: 'a change of AMF is not stored, and would be lost if all nodes stopped: {cause}',
    notes: 'See [what is stored](failover/applications.md#what-is-stored).',
  },
  'amf-crash-loop': {
    severity: 'warning',
    text: 'crash loop of {components}: see its output in the log of that node',
    notes: 'An AMF component failed three times, at most a minute apart.',
  },
  'amf-proxy-missing': {
    severity: 'warning',
    text: 'AMF has no proxy for {components}: start the proxy, or correct proxyWork',
    notes: 'See [proxies](ais/amf.md#proxies).',
  },
  'amf-passwords-recorded': {
    severity: 'warning',
    text: 'the flight recording has the passwords of {components}: remove system.flight_recorder, or keep them in separate files',
    notes: 'AMF sends its configuration on the ring. Delete the recording before you share the state directory.',
  },
});
