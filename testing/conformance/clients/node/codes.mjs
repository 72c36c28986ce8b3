// The client in Node for ../go/codes, whose client.go says what it is told and answers.
import { createInterface } from 'node:readline';
import grpc from '@grpc/grpc-js';

const service = '/etcdserverpb.';
const watched = Buffer.from('0a030a0179', 'hex'); // creates a watch of "y"
const lease = Buffer.from('0801', 'hex'); // keeps lease 1 alive
const same = bytes => bytes;
let client;

// The code by which a call ended, unless its connection has been left.
function tell(from, call, error) {
  if (from === client) console.log(call, grpc.status[error?.code ?? 0]);
}

function stream(name, path, request, headers = {}) {
  const from = client;
  const metadata = new grpc.Metadata();
  for (const [key, value] of Object.entries(headers)) metadata.set(key, value);
  const call = from.makeBidiStreamRequest(service + path, same, same, metadata);
  call.on('error', error => tell(from, name, error));
  call.write(request);
  return new Promise(answered => call.on('data', answered));
}

// A key and a value of so many bytes.
function putRequest(size) {
  const length = [];
  for (let rest = size; ; rest >>>= 7) {
    length.push(rest > 127 ? rest & 127 | 128 : rest);
    if (rest <= 127) break;
  }
  return Buffer.concat([Buffer.from([0x0a, 1, 0x78, 0x12, ...length]), Buffer.alloc(size)]);
}

for await (const line of createInterface({ input: process.stdin })) {
  const [command, ...words] = line.split(' ');
  if (command === 'open') {
    const left = client;
    client = new grpc.Client(words[0], grpc.credentials.createInsecure());
    left?.close();
    Promise.all([
      stream('watch', 'Watch/Watch', watched),
      stream('leader-watch', 'Watch/Watch', watched, { hasleader: 'true' }),
      stream('keepalive', 'Lease/LeaseKeepAlive', lease),
    ]).then(() => console.log('ready'));
  } else {
    const [count, size, millis] = words.map(Number);
    const from = client;
    const request = putRequest(size);
    const options = millis > 0 ? { deadline: Date.now() + millis } : {};
    for (let i = 0; i < count; i++) {
      from.makeUnaryRequest(service + 'KV/Put', same, same, request, new grpc.Metadata(), options,
        error => tell(from, 'put', error));
    }
  }
}
process.exit();
