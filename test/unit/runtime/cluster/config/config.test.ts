/** Mutates every value of a full config, and expects each mutation to be rejected with its path. */
import { expect, test } from 'vitest'
import { InvalidOptionsError, type OptionPath } from '#actor-model/options/invalid-options-error'
import type { ImageBehaviour } from '#api/meta/image-behaviour'
import { configSchema, type OrreryConfig, parseConfig } from '#runtime/cluster/config/config'
import { resolveClusterOptions } from '#runtime/cluster-state/options/options'

/** The keys that contradict one of `PROFILE`. */
const OTHER_PROFILE = {
  image: '*',
  oomAfter: 1,
  ignoresTerm: true,
  failsAfter: 1,
  hangsAfter: 1,
  refusesAfter: 1,
  recoversAfter: 1,
  log: 'a',
}

const PROFILE: Required<Omit<ImageBehaviour, 'program' | Exclude<keyof typeof OTHER_PROFILE, 'image'>>> = {
  image: 'shop/*',
  command: '*',
  dependsOn: ['http://api', { url: '$(DB)', paths: ['/'], atStart: true, timeout: 1 }],
  size: '1M',
  pullTime: 1,
  pull: 'flaky',
  preloaded: true,
  user: 1,
  entrypoint: ['sh'],
  toolsOnly: false,
  startAfter: 1,
  readyAfter: 1,
  exitAfter: 1,
  exitCode: 1,
  logs: [{ after: 1, text: 'a', stream: 'stderr' }],
  serves: [{ port: 80, status: 200, paths: { '/healthz': 503 } }],
  termAfter: 1,
  termCode: 0,
  health: [{ after: 1, is: 'failing' }],
  memory: '1Mi',
  disk: '1Mi',
  cpu: '1m',
  requestTime: 1,
  cpuPerRequest: 1,
  closesOnTerm: true,
  standIn: true,
  assumesPartialCluster: true,
  creates: [{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' } }],
  labels: { role: 'leader' },
}

const CONFIG: OrreryConfig = {
  ...resolveClusterOptions({ cloud: 'aws' }),
  nodePools: [
    {
      name: 'gpu',
      size: 1,
      labels: { tier: 'a' },
      taints: [{ key: 'gpu', value: 'a', effect: 'NoSchedule' }],
      capacity: { cpu: '1' },
      zones: ['eu-west-1a'],
      instanceType: 'a',
      spot: true,
      autoReplace: true,
    },
  ],
  labels: { 'node-1': { tier: 'a' } },
  images: [PROFILE, OTHER_PROFILE],
  proxySettings: { masqueradeAll: true, masqueradeBit: 1, localhostNodePorts: true, nodePortAddresses: ['10.0.0.0/8'] },
  staticPods: { 'node-1': [] },
  disabledAdmissionPlugins: ['ServiceAccount'],
  resources: [
    {
      plural: 'widgets',
      group: 'example.com',
      version: 'v1',
      kind: 'Widget',
      namespaced: true,
      subresources: ['status'],
      printerColumns: [{ name: 'Size', type: 'integer', jsonPath: '.spec.size', priority: 1 }],
    },
  ],
  schedulerRate: { perSecond: 1, burst: 1 },
  latencies: {
    loopback: { base: 1, jitter: 1 },
    lan: { base: 1, jitter: 1 },
    pairs: { 'node-1>cp-1': { base: 1, jitter: 1 } },
    processingFactor: 1,
  },
  objects: [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'a' } }],
  webhooks: { admission: { a: () => ({ allowed: true }) } },
  check: {
    experiments: ['drain'],
    failOn: 'never',
    suppress: [{ object: '*', experiment: 'drain', property: 'ready', cause: 'a', reason: 'b' }],
    timeout: '1m',
    maxFailedRequests: 1,
    maxOutage: '1s',
    verify: false,
  },
}

/** The numbers that may have a fraction. */
const AMOUNT = /([aA]fter|Time|timeout|PerRequest|epoch|base|jitter|Factor|perSecond)$/
/** The strings that may be any text. */
const FREE_TEXT =
  /(image|command|entrypoint.0|text|log|machine|apiVersion|kind|metadata.name|object|cause|reason|Columns.0.name|jsonPath)$/
/** The objects that may have any field, which the API server or the user's machine then reads. */
const OPEN_OBJECT = /^objects|creates|input$/

function listValues(value: unknown, path: OptionPath = []): (readonly [OptionPath, unknown])[] {
  const entries = Array.isArray(value)
    ? [...value.entries()]
    : typeof value === 'object'
      ? Object.entries(value ?? {})
      : []
  return [[path, value], ...entries.flatMap(([key, child]) => listValues(child, [...path, key]))]
}

function replace(parent: unknown, [key, ...rest]: OptionPath, value: unknown): unknown {
  if (key === undefined) return value
  const child = replace(Reflect.get(parent as object, key), rest, value)
  return Array.isArray(parent) ? parent.with(Number(key), child) : { ...(parent as object), [key]: child }
}

function findRejectedPath(config: unknown): string {
  try {
    parseConfig(config)
    return 'accepted'
  } catch (error) {
    return error instanceof InvalidOptionsError ? error.path.join('.') : String(error)
  }
}

function listBadValues(name: string, valid: unknown): readonly unknown[] {
  const always = [null, Number.NaN, Number.POSITIVE_INFINITY, -1, new Map()]
  if (Array.isArray(valid)) return [...always, {}, 'a', true]
  if (typeof valid === 'number')
    return [...always, [], true, ...(AMOUNT.test(name) ? [] : [1.5]), ...(name.endsWith('user') ? [] : ['1'])]
  if (typeof valid === 'string') return [...always, [], true, ...(FREE_TEXT.test(name) ? [] : ['not valid!'])]
  return [...always, [], 'true', 1]
}

test('the full config is valid', () => {
  expect(parseConfig(CONFIG).values).toEqual(CONFIG)
})

test('every bad value at every depth is rejected with its path', () => {
  const results = listValues(CONFIG).flatMap(([path, valid]) =>
    listBadValues(path.join('.'), valid).map((bad) => ({
      bad,
      path: path.join('.'),
      rejected: findRejectedPath(replace(CONFIG, path, bad)),
    })),
  )
  expect(results.length).toBeGreaterThan(1_000)
  expect(results.filter(({ path, rejected }) => path !== rejected)).toEqual([])
})

test.each(['__proto__', 'not valid!'])('the key %s is rejected in every object', (key) => {
  const objects = listValues(CONFIG).filter(
    ([path, value]) => typeof value === 'object' && !Array.isArray(value) && !OPEN_OBJECT.test(path.join('.')),
  )
  const paths = objects.map(([path]) => [...path, key])
  const rejected = paths.map((path) => findRejectedPath(replace(CONFIG, path, 1)))
  expect(rejected).toEqual(paths.map((path) => path.join('.')))
})

test('no option or setting accepts null, including those that the full config lacks', () => {
  const names = Object.keys(configSchema.entries)
  expect(names.map((name) => findRejectedPath({ [name]: null }))).toEqual(names)
})

test('omitted options stay omitted, so that flags can still change their defaults', () => {
  expect(parseConfig({ $schema: 'a.json', cloud: 'aws', check: {} }).values).toEqual({ cloud: 'aws', check: {} })
})
