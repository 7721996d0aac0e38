import { HealthCheckInvocation, RecommendedRecovery, runComponent } from 'chorale/amf';

const amf = await runComponent({
  active: ({ name }) => console.log(`process ${process.pid} is active for ${name}`),
  standby: ({ name }) => console.log(`process ${process.pid} stands by for ${name}`),
  release: ({ name }) => console.log(`process ${process.pid} has released ${name}`),
});

// If the confirmations stop for the check's period, AMF kills this process, and the standby takes over.
const self = amf.componentNameGet();
const { COMPONENT_INVOKED } = HealthCheckInvocation;
await amf.healthcheckStart(self, 'alive', COMPONENT_INVOKED, RecommendedRecovery.COMPONENT_FAILOVER);
setInterval(() => void amf.healthcheckConfirm(self, 'alive', 'OK').catch(console.error), 500);
