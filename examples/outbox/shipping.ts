import type { Cluster } from 'chorale';
import orders from './orders.js';
import type { Shipment } from './orders.js';

/** Moves jobs from the outbox to the queue. One program at a time does that. */
export async function relay(cluster: Cluster): Promise<void> {
  await cluster.lead('orders/relay', async ({ signal }) => {
    const { outbox, queued } = cluster.service(orders, { signal });
    for await (const shipments of outbox.watch()) {
      for (const shipment of shipments) {
        // In this order, a crash between the two calls repeats a job, and never loses one.
        await cluster.queue<Shipment>('shipments', { maxAttempts: Infinity }).add(shipment, { signal });
        await queued(shipment.id);
      }
    }
  });
}

export async function work(cluster: Cluster): Promise<void> {
  for await (const job of cluster.queue<Shipment>('shipments').take()) {
    await cluster.service(orders).ship(job.data);
    await job.done();
  }
}
