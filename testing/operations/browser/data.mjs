// Generated data and load for ui.mjs.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';

/** Markup that must stay text in keys, values, labels and user names. */
export const MARKUP = '<img src=x onerror=window.injected=1>{b}';

/** @param {string | Buffer} bytes */
export const base64 = bytes => Buffer.from(bytes).toString('base64');

/** A member's JSON gateway. */
export class Gateway {
  #port;

  /** @param {number} port */
  constructor(port) {
    this.#port = port;
  }

  /**
   * @param {string} path
   * @param {object} request
   */
  async call(path, request) {
    const response = await fetch(`http://127.0.0.1:${this.#port}/v3/${path}`, { method: 'POST', body: JSON.stringify(request) });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return response.json();
  }

  /**
   * Returns the revision of the change.
   * @param {string | Buffer} key
   * @param {string | Buffer} value
   * @param {string} [lease]
   */
  async put(key, value, lease) {
    return (await this.call('kv/put', { key: base64(key), value: base64(value), lease })).header.revision;
  }

  /**
   * @param {string[]} keys
   * @param {number} valueBytes
   * @param {string} [lease]
   */
  async putAll(keys, valueBytes, lease) {
    for (let from = 0; from < keys.length; from += 128) {
      await this.call('kv/txn', { success: keys.slice(from, from + 128).map(key => ({ request_put: { key: base64(key), value: base64(randomBytes(valueBytes)), lease } })) });
    }
  }
}

/**
 * @param {string} prefix
 * @param {number} count
 */
export const numbered = (prefix, count) => Array.from({ length: count }, (_, i) => prefix + String(i).padStart(4, '0'));

/** @param {number} replicas */
const deployment = replicas =>
  `{"kind":"Deployment","metadata":{"name":"web","namespace":"shop","uid":9007199254740993},"spec":{"image":"web:1.4","replicas":${replicas}}}`;

/**
 * Writes keys in the layout of Kubernetes. The first version of one key is compacted.
 * @param {Gateway} member
 */
export async function fill(member) {
  await member.put('/registry/deployments/shop/web', deployment(1));
  await member.put('/registry/deployments/shop/web', deployment(2));
  const revision = await member.put('/registry/leases/kube-system/scheduler', 'm1');
  await member.call('kv/compaction', { revision, physical: true });
  for (let replicas = 3; replicas <= 24; replicas++) await member.put('/registry/deployments/shop/web', deployment(replicas));
  const { ID: lease } = await member.call('lease/grant', { TTL: 3600 });
  await Promise.all([
    member.putAll(numbered('/registry/events/batch/job-', 450), 2400, lease),
    member.putAll(numbered('/registry/events/shop/web-', 120), 2400, lease),
    member.putAll(numbered('/registry/pods/shop/web-', 90), 5000),
    member.putAll(numbered('/registry/pods/batch/job-', 60), 5000),
    member.putAll(numbered('/registry/pods/kube-system/dns-', 30), 5000),
    member.putAll(numbered('/registry/configmaps/shop/settings-', 20), 14_000),
    member.putAll(numbered('/registry/configmaps/monitoring/rules-', 12), 14_000),
    member.putAll(numbered('/registry/secrets/shop/tls-', 40), 6000),
    member.putAll(numbered('/registry/minions/node-', 24), 7000),
  ]);
}

/**
 * Writes keys and values that a page could show wrongly.
 * @param {Gateway} member
 */
export async function fillWithOddities(member) {
  await member.put(`/odd/${MARKUP}/${MARKUP}`, MARKUP);
  await member.put(Buffer.from('/odd/bytes\xff\n\\', 'latin1'), Buffer.from('k8s\0\n\x02v1\xff', 'latin1'));
  await member.put('/odd/large', 'é'.repeat(100_000));
  await member.put(`/odd/long${'g'.repeat(5000)}`, '');
  await member.put('/odd/z', '');
  await member.putAll(numbered('session:user:', 7), 100);
  await member.putAll(numbered('/wide/', 9).flatMap(folder => numbered(`${folder}/`, 201)), 0);
}

/**
 * Encodes a protobuf message of short byte fields, numbered from 1.
 * @param {...(string | Buffer)} fields
 */
const message = (...fields) => Buffer.concat(fields.flatMap((field, i) => [Buffer.from([8 * i + 10, field.length]), Buffer.from(field)]));

/**
 * Encodes an object as the API server stores it.
 * @param {string} kind
 * @param {string} name
 * @param {Buffer} body a Pod's spec, or one entry of a Secret's data
 */
const stored = (kind, name, body) => Buffer.concat([Buffer.from('k8s\0'), message(message('v1', kind), message(message(name, '', 'demo'), body))]);

/**
 * Writes two versions of a Pod and of a Secret, and an encrypted Secret.
 * @param {Gateway} member
 */
export async function fillWithObjects(member) {
  for (const version of [1, 2]) {
    await member.put('/registry/pods/demo/web', stored('Pod', 'web', message(message('cache'), message('web', `web:1.${version}`), 'Always')));
    await member.put('/registry/secrets/demo/db', stored('Secret', 'db', message('password', `hunter${version}`)));
  }
  await member.put('/registry/secrets/demo/sealed', Buffer.concat([Buffer.from('k8s:enc:aescbc:v1:key1:'), Buffer.alloc(64, 0x9c)]));
}

/**
 * Starts a gRPC call.
 * @param {import('node:http2').ClientHttp2Session} session
 * @param {string} method
 * @param {Buffer} request
 */
function call(session, method, request) {
  const stream = session.request({ ':method': 'POST', ':path': `/etcdserverpb.${method}`, 'content-type': 'application/grpc', te: 'trailers' });
  stream.write(Buffer.concat([Buffer.from([0, 0, 0, 0, request.length]), request]));
  return stream;
}

/**
 * Starts a watch whose client reads nothing, and returns its connection.
 * @param {number} port
 */
export async function stalledWatch(port) {
  const session = connect(`http://127.0.0.1:${port}`);
  await once(call(session, 'Watch/Watch', message(message('/registry/', '/registry0'))), 'readable');
  return session;
}

/** Every third request of the load reads one of these, the last one most often. */
const READ_KEYS = ['configmaps/monitoring/rules-0000', 'secrets/shop/tls-0000', 'pods/kube-system/dns-0000',
  'configmaps/shop/settings-0000', 'pods/batch/job-0000', 'minions/node-0000', 'pods/shop/web-0000'];

/**
 * Runs one gRPC client on each of three members, until `signal` is aborted.
 * @param {number[]} ports
 * @param {AbortSignal} signal
 */
export function load(ports, signal) {
  const requests = [
    ['Put', '/registry/leases/kube-system/controller', 'm1'],
    ['Range', '/registry/deployments/', '/registry/deployments0'],
    ['Put', '/registry/leases/kube-system/scheduler', 'm1'],
  ];
  return Promise.all(ports.map(async (port, index) => {
    const session = connect(`http://127.0.0.1:${port}`);
    for (let round = 0; !signal.aborted; round++) {
      const [method, ...fields] = round % 3 > 0 ? requests[index] : ['Range', `/registry/${READ_KEYS[Math.floor(Math.sqrt(round % 49))]}`];
      await call(session, `KV/${method}`, message(...fields)).end().toArray();
      await sleep((25 + 35 * index) * (1.3 + Math.sin(Date.now() / 5000 + 2 * index) * 0.6));
    }
    session.close();
  }));
}
