/** Requests that involve webhooks. They run against both servers, so every webhook has a loopback URL. */
import { buildGearCrd, convertGear, type Gear, rule } from '#test/support/fixtures/webhooks'
import { type ApiClient, type Handler, startWebhookServer, toBase64 } from './server.ts'

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps'
const gears = (version: string) => `/apis/example.com/${version}/namespaces/default/gears`
const encodedPatch = (text: string) => ({ allowed: true, patchType: 'JSONPatch', patch: toBase64(text) })
const patch = (op: string, path: string, value?: unknown) => () => encodedPatch(JSON.stringify([{ op, path, value }]))
const raw =
  (code: number, body: string, type = 'application/json'): Handler =>
  (_, response) =>
    void response.writeHead(code, { 'content-type': type }).end(body)

const ADMISSION_HANDLERS: Record<string, Handler> = {
  warn: () => ({ allowed: true, warnings: ['one', 'two', 'one', 'line\nbreak'] }),
  deny: () => ({ allowed: false }),
  'deny-reason': () => ({ allowed: false, status: { reason: 'Because', code: 200 } }),
  'deny-details': () => ({
    allowed: false,
    warnings: ['w'],
    status: { code: 422, reason: 'Invalid', message: 'no', details: { causes: [{ field: 'a', message: 'b' }] } },
  }),
  patch: patch('add', '/data/b', 'c'),
  'patch-unknown-field': patch('add', '/other', 'c'),
  'patch-wrong-type': patch('add', '/data/b', 1),
  'patch-add-missing': patch('add', '/metadata/annotations/a', 'c'),
  'patch-replace-missing': patch('replace', '/spec/a', 'c'),
  'patch-remove-missing': patch('remove', '/data/z'),
  'patch-test': patch('test', '/data/a', 'z'),
  'patch-namespace': patch('add', '/metadata/namespace', 'kube-system'),
  'patch-invalid': patch('add', '/data/a b', 'c'),
  'patch-syntax': () => encodedPatch('[x'),
  'patch-object': () => encodedPatch('{}'),
  'patch-untyped': () => ({ allowed: true, patch: toBase64('[]') }),
  'patch-type-only': () => ({ allowed: true, patchType: 'JSONPatch' }),
  'patch-merge': () => ({ ...patch('add', '/data/b', 'c')(), patchType: 'Merge' }),
  uid: () => ({ allowed: true, uid: 'other' }),
  'no-kind': (review, response) =>
    raw(200, JSON.stringify({ response: { uid: review.uid, allowed: true } }))(review, response),
  'wrong-type': () => ({ allowed: 'yes' }),
  absent: raw(200, '{}'),
  empty: raw(200, ''),
  syntax: raw(200, 'ok'),
  ...Object.fromEntries(
    [400, 403, 404, 418, 500, 503].map((code) => [`http-${code}`, raw(code, 'oops\n', 'text/plain')]),
  ),
  'http-json': raw(500, '{}'),
}

const converted = (...convertedObjects: object[]) => ({ result: { status: 'Success' }, convertedObjects })
const CONVERSION_RESPONSES: Record<string, (gear: Gear) => object> = {
  failure: () => ({ result: { status: 'Failure', message: 'no' } }),
  'no-status': () => ({}),
  uid: (gear) => ({ ...converted(gear), uid: 'other' }),
  count: () => converted(),
  version: (gear) => converted({ ...gear, apiVersion: 'example.com/v1' }),
  kind: (gear) => converted({ ...gear, kind: 'Cog' }),
  name: (gear) => converted({ ...gear, metadata: { ...gear.metadata, name: 'z' } }),
  label: (gear) => converted({ ...gear, metadata: { ...gear.metadata, labels: { 'a b': 'c' } } }),
  metadata: (gear) =>
    converted({ ...gear, other: 1, metadata: { ...gear.metadata, labels: { a: 'b' }, generation: 99 } }),
}

/** @param settle Waits until the server has seen a new configuration. */
export async function runWebhookConversation(
  send: ApiClient,
  settle: () => Promise<unknown>,
): Promise<Record<string, unknown>> {
  const server = await startWebhookServer()
  const results: Record<string, unknown> = {}
  const webhook = (name: string, handler: Handler, fields = {}) => ({
    name: `${name}.example.com`,
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    clientConfig: server.serve(name, handler),
    objectSelector: { matchLabels: { case: name } },
    ...rule('configmaps', '*'),
    ...fields,
  })
  const register = async (phase: string, name: string, webhooks: readonly object[]) => {
    await send('POST', `/apis/admissionregistration.k8s.io/v1/${phase}webhookconfigurations`, {
      metadata: { name },
      webhooks,
    })
    await settle()
  }
  const allow = () => ({ allowed: true })
  const spy = (name: string) =>
    webhook(name, (review) => {
      results[`${name} review ${review.operation}`] = review
      return allow()
    })
  const phases = {
    mutating: [
      ...Object.entries(ADMISSION_HANDLERS).map(([name, handler]) => webhook(name, handler)),
      spy('mutating'),
      webhook('timeout', () => undefined, { timeoutSeconds: 1 }),
      webhook('refused', allow, { clientConfig: { url: 'https://127.0.0.1:1' } }),
      webhook('untrusted', allow, { clientConfig: { url: server.serve('untrusted', allow).url } }),
      webhook('bad-bundle', allow, { clientConfig: { ...server.serve('bad-bundle', allow), caBundle: 'Cg==' } }),
      webhook('beta', () => ({ ...patch('add', '/data/b', 'c')(), patchType: undefined, uid: '' }), {
        admissionReviewVersions: ['v1beta1'],
      }),
      webhook('condition', allow, { matchConditions: [{ name: 'c', expression: 'object.missing == 1' }] }),
      webhook('ignored-syntax', () => encodedPatch('[x'), { failurePolicy: 'Ignore' }),
      webhook('ignored-patch', patch('remove', '/data/z'), { failurePolicy: 'Ignore' }),
    ],
    validating: [
      spy('validating'),
      webhook('validating-patch', patch('add', '/data/b', 'c')),
      webhook('callback', async () => ({ allowed: (await send('GET', `${CONFIG_MAPS}/warn`)).code === 200 })),
    ],
  }
  try {
    for (const [phase, webhooks] of Object.entries(phases)) {
      await register(phase, 'cases', webhooks)
      for (const { matchLabels: labels } of webhooks.map(({ objectSelector }) => objectSelector))
        results[labels.case] = await send('POST', `${CONFIG_MAPS}?fieldManager=test`, {
          metadata: { name: labels.case, labels },
          data: { a: 'b' },
        })
      await send('PATCH', `${CONFIG_MAPS}/${phase}?dryRun=All&fieldManager=test`, { data: { a: 'c' } })
      await send('DELETE', `${CONFIG_MAPS}/${phase}`)
    }
    results['patch on delete'] = await send('DELETE', `${CONFIG_MAPS}/patch`)

    const clientConfig = server.serve('convert', ({ objects, desiredAPIVersion }) =>
      converted(...objects.map((gear) => convertGear(gear, desiredAPIVersion))),
    )
    await send('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', buildGearCrd(clientConfig))
    await register('mutating', 'gears', [
      webhook('hub', patch('replace', '/spec/count', 7), rule('gears', 'CREATE', ['v1'])),
    ])
    const createGear = (name: string) =>
      send('POST', gears('v2'), {
        apiVersion: 'example.com/v2',
        kind: 'Gear',
        metadata: { name, labels: { case: name } },
        spec: { teeth: 3 },
      })
    results['create v2'] = await createGear('a')
    results['admit in another version'] = await createGear('hub')
    results['delete v2'] = await send('DELETE', `${gears('v2')}/hub`)
    for (const [version, field] of [
      ['v1', 'count'],
      ['v2', 'teeth'],
    ] as const) {
      results[`list ${version}`] = await send('GET', gears(version))
      results[`patch ${version}`] = await send('PATCH', `${gears(version)}/a`, { spec: { [field]: 4 } })
      results[`get scale ${version}`] = await send('GET', `${gears(version)}/a/scale`)
      results[`scale ${version}`] = await send('PATCH', `${gears(version)}/a/scale`, { spec: { replicas: 5 } })
    }
    for (const [name, respond] of Object.entries(CONVERSION_RESPONSES)) {
      server.serve('convert', ({ objects }) => respond(convertGear(objects[0] as Gear, 'example.com/v2')))
      results[`conversion ${name}`] = await send('GET', `${gears('v2')}/a`)
    }
  } finally {
    server.close()
  }
  await settle()
  results['get without webhook'] = await send('GET', `${gears('v2')}/a`)
  results['get v1 without webhook'] = await send('GET', `${gears('v1')}/a`)
  results['create without webhook'] = await send('POST', gears('v2'), {
    apiVersion: 'example.com/v2',
    kind: 'Gear',
    metadata: { name: 'b' },
  })
  const text = JSON.stringify(results, (key, value: unknown) => (VARYING_FIELDS.has(key) && value ? '*' : value))
  return JSON.parse(text.replaceAll(`:${server.port}`, ':PORT').replace(/\w{8}(-\w{4}){3}-\w{12}/g, 'UID'))
}
const VARYING_FIELDS = new Set(['creationTimestamp', 'resourceVersion', 'managedFields', 'userInfo'])
