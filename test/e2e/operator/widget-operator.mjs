/**
 * Gives each Widget a Secret and a ConfigMap. It has no dependencies, so it starts quickly. Each argument turns on one
 * behaviour; see the uses of `has`.
 */
import { randomUUID } from 'node:crypto'
import { on } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import { createServer, request } from 'node:https'
import { createInterface } from 'node:readline'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

const has = (behaviour) => process.argv.includes(behaviour)
const kubeconfig = readFileSync(process.env.KUBECONFIG, 'utf8')
const read = (key) => new RegExp(`${key}: (\\S+)`).exec(kubeconfig)[1]
const [ca, cert, key] = ['certificate-authority', 'client-certificate', 'client-key'].map((name) =>
  Buffer.from(read(`${name}-data`), 'base64'),
)
const WIDGETS = '/apis/example.com/v1/namespaces/default/widgets'
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/default/leases'
const CORE = '/api/v1/namespaces/default'

const open = (method, path, body) =>
  new Promise((resolve, reject) => {
    const headers = { 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' }
    request(read('server') + path, { method, headers, ca, cert, key }, resolve)
      .on('error', reject)
      .end(JSON.stringify(body))
  })
const call = async (...args) => json(await open(...args))

/** Awaits each response, so that requests do not pile up on a slow machine. */
async function repeat(send, pauseMs) {
  for (;;) await send().then(() => sleep(pauseMs))
}

/** Returns the output of a command in a pod, or the HTTP error. */
async function exec(query) {
  const { WebSocket } = await import('ws')
  const url = `${read('server')}${CORE}/pods/${query}&stdout=true`
  const socket = new WebSocket(url, 'v4.channel.k8s.io', { ca, cert, key })
  let output = ''
  socket.on('message', (message) => (output += message[0] === 1 ? message.subarray(1) : ''))
  socket.on('error', ({ message }) => (output = message))
  await new Promise((resolve) => socket.on('close', resolve))
  return output
}

/** Values that are fixed within a process, and differ between processes. */
const NOISE = { startedAtMs: Date.now(), zones: [...'abcdefgh'].sort(() => Math.random() - 0.5) }

/** The Widgets that wait for a requeue which comes later than any test waits. */
const sleeping = new Set()

/** The bug: the status is written first, and then taken as proof that the ConfigMap is current. */
async function resize(name, size) {
  await call('PATCH', `${WIDGETS}/${name}`, { status: { size } })
  await call('PATCH', `${CORE}/configmaps/${name}`, { data: { size } })
}

/** Yields the events of one watch as JSON. */
async function* watch(path) {
  if (!has('websocket')) return yield* createInterface(await open('GET', path))
  const { WebSocket } = await import('ws')
  const socket = new WebSocket(read('server') + path, { ca, cert, key, origin: read('server') })
  for await (const [message] of on(socket, 'message', { close: ['close'] })) yield message
}

/** Like `call`, but throws on any error except the one with the reason `tolerated`. */
async function callOrThrow(tolerated, ...args) {
  const result = await call(...args)
  if (result.status === 'Failure' && result.reason !== tolerated) throw Object.assign(new Error(), result)
  return result
}

/** A correct reconciler: it retries every error, and a finalizer guards its ConfigMap, which has no owner. */
async function reconcileWithFinalizer(name) {
  const { kind, metadata } = await callOrThrow('NotFound', 'GET', `${WIDGETS}/${name}`)
  if (kind !== 'Widget') return
  const { resourceVersion } = metadata
  const setFinalizers = (finalizers) =>
    callOrThrow(null, 'PATCH', `${WIDGETS}/${name}`, { metadata: { resourceVersion, finalizers } })
  if (metadata.deletionTimestamp) {
    await callOrThrow('NotFound', 'DELETE', `${CORE}/configmaps/${name}`)
    await setFinalizers([])
  } else if (metadata.finalizers)
    await callOrThrow('AlreadyExists', 'POST', `${CORE}/configmaps`, { metadata: { name } })
  else await setFinalizers(['example.com/settings'])
}

/** Stays busy for two seconds, and then gives up on a write after two immediate retries. */
async function createAfterLongWork(name) {
  const endMs = Date.now() + 2_000
  for (let i = 0; Date.now() < endMs; i++) await call('GET', `${CORE}/events/${i}`)
  const create = () => callOrThrow('AlreadyExists', 'POST', `${CORE}/configmaps`, { metadata: { name } })
  await create().catch(create).catch(create).catch(console.error)
}

/** Keeps the time of its next try in the Widget, as kopf does, so that a restart does not bring that try forward. */
async function createWithStoredDelay(name) {
  const { status } = await callOrThrow(null, 'GET', `${WIDGETS}/${name}`)
  await sleep(Math.max(0, (status?.retryAtMs ?? 0) - Date.now()))
  const { code } = await call('POST', `${CORE}/configmaps`, { metadata: { name } })
  const next = code === 500 ? { retryAtMs: Date.now() + 12_000 } : { retryAtMs: null, phase: 'Ready' }
  await callOrThrow(null, 'PATCH', `${WIDGETS}/${name}`, { status: next })
}

async function reconcile(name) {
  if (has('stored-delay')) return createWithStoredDelay(name)
  if (has('finalizer')) return reconcileWithFinalizer(name)
  if (has('long-work')) return createAfterLongWork(name)
  const widget = await call('GET', `${WIDGETS}/${name}`)
  // The tests of a loop have a quiet time of seconds, so it need not keep a core busy.
  if (has('loop')) await sleep(100)
  if (has('loop') || widget.status?.nonce)
    await call('PATCH', `${WIDGETS}/${name}`, { status: { nonce: randomUUID() } })
  if (widget.spec?.size !== widget.status?.size) await resize(name, widget.spec.size)
  if (has('noise') && widget.status?.phase === 'Ready') await call('PATCH', `${WIDGETS}/${name}`, { status: NOISE })
  if (widget.kind !== 'Widget' || widget.status?.phase === 'Ready') return
  console.log(`reconciling ${name}`)
  const ageMs = Date.now() - Date.parse(widget.metadata.creationTimestamp)
  if (has('check-age') && (ageMs < -1_000 || ageMs > 600_000)) process.exit(4)
  if (has('long-requeue') && widget.status === undefined) {
    sleeping.add(widget.metadata.uid)
    await call('PATCH', `${WIDGETS}/${name}`, { status: { phase: 'Starting' } })
  }
  if (sleeping.has(widget.metadata.uid)) return
  const ownerReferences = [{ apiVersion: widget.apiVersion, kind: 'Widget', name, uid: widget.metadata.uid }]
  const stringData = { password: has('random') ? randomUUID() : 'constant' }
  const secret = await call('POST', `${CORE}/secrets`, { metadata: { name, ownerReferences }, stringData })
  if (has('spin') && secret.reason === 'AlreadyExists')
    await call('PATCH', `${WIDGETS}/${name}`, { status: { nonce: randomUUID() } })
  if (has('leak')) await call('POST', `${CORE}/configmaps`, { metadata: { name: 'unowned' } })
  if (has('requeue')) await sleep(400)
  const isSkipped = has('bug') && secret.reason === 'AlreadyExists'
  if (!isSkipped) await call('POST', `${CORE}/configmaps`, { metadata: { name, ownerReferences } })
  const outputs = []
  for (const query of widget.spec?.execs ?? []) outputs.push(await exec(query))
  await call('PATCH', `${WIDGETS}/${name}`, { status: { phase: 'Ready', outputs } }).catch(async (error) => {
    if (!has('late-harm')) throw error
    await sleep(1_500)
    await call('POST', `${CORE}/configmaps`, { metadata: { name: 'late' } })
  })
}

async function retry(work) {
  try {
    await work()
  } catch (error) {
    console.error(`failed: ${error.code}`)
    if (has('exit-on-error')) process.exit(1)
    if (has('no-retry')) return
    await sleep(has('slow-retry') ? 9_000 : 200)
    await retry(work)
  }
}

/** Never takes a lease that has a holder. */
async function lead() {
  const spec = { holderIdentity: randomUUID() }
  await call('POST', LEASES, { metadata: { name: 'leader' }, spec: {} })
  while ((await call('GET', `${LEASES}/leader`)).spec.holderIdentity) await sleep(1_000)
  const renew = () => call('PATCH', `${LEASES}/leader`, { spec })
  await renew()
  void repeat(renew, 20)
}

/** The same with a ConfigMap, as older versions of client-go do it. */
async function leadWithConfigMap() {
  const annotation = 'control-plane.alpha.kubernetes.io/leader'
  const path = `${CORE}/configmaps/leader`
  const toLock = (record) => ({ metadata: { name: 'leader', annotations: { [annotation]: JSON.stringify(record) } } })
  const readHolder = async () => JSON.parse((await call('GET', path)).metadata.annotations[annotation]).holderIdentity
  await call('POST', `${CORE}/configmaps`, toLock({}))
  while (await readHolder()) await sleep(1_000)
  const renew = () => call('PUT', path, toLock({ holderIdentity: 'me', renewTime: randomUUID() }))
  await renew()
  void repeat(() => readHolder().then(renew), 20)
  void open('GET', `${CORE}/configmaps?watch=true`).then((response) => response.resume())
}

function serveWebhook() {
  const [cert, key] = ['crt', 'key'].map((type) => readFileSync(`${process.env.ORRERY_WEBHOOK_CERT_DIR}/tls.${type}`))
  const patch = btoa(JSON.stringify([{ op: 'add', path: '/spec', value: { port: process.env.ORRERY_WEBHOOK_PORT } }]))
  createServer({ cert, key }, async (incoming, outgoing) => {
    const { request, ...review } = await json(incoming)
    const response = { uid: request.uid, allowed: incoming.url.startsWith('/default?'), patchType: 'JSONPatch', patch }
    outgoing.end(JSON.stringify({ ...review, response }))
  }).listen(process.env.ORRERY_WEBHOOK_PORT, '127.0.0.1')
}

if (process.env.PID_FILE) appendFileSync(process.env.PID_FILE, `${process.pid}\n`)
const countStarts = () => readFileSync(process.env.PID_FILE, 'utf8').match(/\d+/g).length
if (has('stall') && countStarts() > 9) await sleep(600_000)
if (has('quit') && countStarts() > 7) process.exit(3)
if (has('webhook')) serveWebhook()
if (has('leader')) await lead()
if (has('configmap-leader')) await leadWithConfigMap()
if (has('start-harm')) await call('POST', `${CORE}/configmaps`, { metadata: { generateName: 'started-' } })
if (has('poll'))
  await repeat(async () => {
    for (const { metadata } of (await call('GET', WIDGETS)).items) await reconcile(metadata.name)
  }, 20)
if (has('restart-harm')) {
  const isListStale =
    (await call('GET', WIDGETS)).items[0]?.status?.phase !== (await call('GET', `${WIDGETS}/a`)).status?.phase
  if (isListStale) await call('POST', `${CORE}/configmaps`, { metadata: { name: 'restarted' } })
}
let queue = has('late-start') ? sleep(2_000) : Promise.resolve()
for (;;) {
  const streamingList = has('informer')
    ? '&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true'
    : ''
  for await (const line of watch(`${WIDGETS}?watch=true${streamingList}`)) {
    const { type, object } = JSON.parse(line)
    if (type === 'DELETED' && has('leak'))
      for (const path of ['secrets/a', 'configmaps/unowned']) await call('DELETE', `${CORE}/${path}`)
    if (type !== 'ERROR' && type !== 'BOOKMARK') queue = queue.then(() => retry(() => reconcile(object.metadata.name)))
  }
  if (has('exit-after-watch')) process.exit(4)
}
