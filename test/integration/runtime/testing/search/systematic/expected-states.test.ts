import { expect, test } from 'vitest'
import type { Service } from '#protocol/objects'
import { defineController, scenario } from '#runtime/public-api/index'
import { exploreFaults, formatDiagnostics } from '#runtime/public-api/testing'

type Context = Parameters<Parameters<typeof defineController>[0]['reconcile']>[1]

/** Repeats `provision` until its writes have succeeded, and loses the response to each of them. */
function search(provision: (context: Context) => void, canStartAt = (_nowMs: number) => true) {
  const controller = defineController({
    for: { group: 'example.com', kind: 'App' },
    reconcile: (_, context) => void provision(context),
  })
  const systemUnderTest = scenario('app', { nodes: 0, controllers: [controller] }, ({ apply, cluster, runUntil }) => {
    expect(canStartAt(cluster.now)).toBe(true)
    apply({ apiVersion: 'example.com/v1', kind: 'App', metadata: { name: 'a' } })
    runUntil((c) => c.exists('secrets', 'a'))
  })
  return exploreFaults(systemUnderTest, { faults: ['lose-response'], depth: 1, within: '10s', stableFor: 0 })
}

const secret = (name: string, value: string) =>
  ({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData: { value } }) as const
const service = (name: string) => ({
  apiVersion: 'v1' as const,
  kind: 'Service' as const,
  metadata: { name },
  spec: { type: 'NodePort' as const, ports: [{ port: 80 }] },
})

test('a password that is generated once passes, and is listed', () => {
  const verdict = search(({ client, nowMs }) => {
    client.apply(service('a'))
    if (!client.get('secrets', 'a')) client.create(secret('a', `pw-${nowMs}`))
  })
  expect(verdict).toMatchObject({ status: 'passed', coverage: { varying: ['Secret/default/a data.value'] } })
})

test('a script that cannot start later is compared with one run, and the coverage says so', () => {
  let startMs: number | undefined
  const verdict = search(
    ({ client }) => client.apply(secret('a', 'constant')),
    (nowMs) => nowMs === (startMs ??= nowMs),
  )
  expect(verdict).toMatchObject({ status: 'passed', coverage: { skipped: [expect.stringContaining('a single run')] } })
})

test('a password that is overwritten fails', () => {
  expect(search(({ client, nowMs }) => client.apply(secret('a', `pw-${nowMs}`))).failures).toMatchObject([
    { property: 'a generated value in a Secret is not overwritten', object: 'Secret/default/a' },
  ])
})

test('two Secrets must share their password', () => {
  const verdict = search(({ client, nowMs }) => {
    for (const name of ['a', 'b']) if (!client.get('secrets', name)) client.create(secret(name, `pw-${nowMs}`))
  })
  expect(formatDiagnostics(verdict)).toContain(
    'b.data.value is "<hidden><another generated value>", not "<hidden><generated value 1, as in Secret/default/a data.value>"',
  )
})

test('an address and a version stand for their object', () => {
  const verdict = search(({ client }) => {
    const { metadata, spec } = client.apply(service(client.get('services', 'a') ? 'b' : 'a')) as Service
    const address = `${spec?.clusterIP}:${spec?.ports?.[0]?.nodePort}`
    const data = { address, version: metadata.resourceVersion ?? '' }
    client.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data })
    client.apply(secret('a', 'done'))
  })
  const text = formatDiagnostics(verdict)
  expect(text).toContain('address is "<IP of Service/default/b>:<node port for port 80 of Service/default/b>"')
  expect(text).toContain('version is "<another version of Service/default/a>", not "<present version')
})

test('a generated name is recognized inside a text, and what is computed from it is fresh', () => {
  const verdict = search(({ client }) => {
    const metadata = { generateName: 'a-' }
    const existing = client.list('configmaps').find((each) => each.metadata.generateName === 'a-')
    const { name } = (existing ?? client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata })).metadata
    client.apply(secret(`${name}-host`, `${name}.default.svc`))
    client.apply(secret('a', name.toUpperCase()))
  })
  expect(verdict.coverage.varying).toEqual(['Secret/default/a data.value'])
})
