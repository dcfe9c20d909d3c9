// A newer client of Node: topics, records in a group, and the group's positions. node platformatic.mjs HOST:PORT
import {
  Admin,
  Consumer,
  Producer,
  stringDeserializers,
  stringSerializers,
} from '@platformatic/kafka';

const bootstrapBrokers = [process.argv[2]];
const admin = new Admin({ clientId: 'admin', bootstrapBrokers });
await admin.createTopics({ topics: ['newer'], partitions: 2, replicas: 1 });
const producer = new Producer({
  clientId: 'producer',
  bootstrapBrokers,
  serializers: stringSerializers,
});
for (let i = 0; i < 20; ++i)
  await producer.send({ messages: [{ topic: 'newer', key: `k${i}`, value: `v${i}` }] });
const consumer = new Consumer({
  groupId: 'newer-readers',
  clientId: 'consumer',
  bootstrapBrokers,
  deserializers: stringDeserializers,
});
const stream = await consumer.consume({ topics: ['newer'], mode: 'earliest', autocommit: true });
const seen = new Set();
for await (const message of stream) {
  seen.add(message.value);
  if (seen.size === 20) break;
}
await consumer.close(true);
await producer.close();
await admin.deleteTopics({ topics: ['newer'] }).then(
  () => {
    throw new Error('removed without a name');
  },
  () => {},
);
await admin.close();
console.log('ok');
