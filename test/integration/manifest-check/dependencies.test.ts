/** The check follows `dependsOn` in an application in which web calls api, and api calls db. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { checkCommand } from '#cli/commands/check'
import { type CheckManifestsOptions, checkManifests } from '#runtime/public-api/testing'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { object } from '#test/support/fixtures/manifest-check'
import { soakRows } from '#test/support/soak'

function tier(name: string, { behaviour = '', replicas = 2, container = {} } = {}) {
  const labels = { app: name }
  const main = {
    name,
    image: `example/${name}`,
    ports: [{ containerPort: 80 }],
    readinessProbe: { httpGet: { port: 80, path: '/ready' }, periodSeconds: 2 },
    lifecycle: { preStop: { sleep: { seconds: 5 } } },
    ...container,
  }
  const template = {
    metadata: { labels, annotations: { 'orrery.dev/behaviour': behaviour } },
    spec: { containers: [main] },
  }
  const selector = { matchLabels: labels }
  return [
    object('apps/v1', 'Deployment', { replicas, selector, template }, { name }),
    object('v1', 'Service', { selector: labels, ports: [{ port: 80 }] }, { name }),
    ...(replicas > 1 ? [object('policy/v1', 'PodDisruptionBudget', { selector, maxUnavailable: 1 }, { name })] : []),
  ]
}

const createShop = (dependsOn: string, db: Parameters<typeof tier>[1] = {}, container = {}) => [
  ...tier('web', { behaviour: 'dependsOn: http://api' }),
  ...tier('api', { behaviour: dependsOn && `dependsOn: ${dependsOn}`, container }),
  ...tier('db', db),
]

const DENY_DB = object(
  'networking.k8s.io/v1',
  'NetworkPolicy',
  { podSelector: { matchLabels: { app: 'db' } } },
  { name: 'db' },
)
const POSTGRES = object('postgresql.cnpg.io/v1', 'Cluster', { instances: 3 }, { name: 'pg' })
const SLOW_SINGLE = { replicas: 1, behaviour: 'readyAfter: 20s' }
const LIVENESS = { livenessProbe: { httpGet: { port: 80, path: '/live' }, periodSeconds: 2 } }
const AT_START = 'db:80 atStart=true'
const API = 'Deployment/default/api'
const DB = 'Deployment/default/db'
const DENIED = 'error dependency NetworkPolicy/default/db'

type Experiment = NonNullable<CheckManifestsOptions['experiments']>[number]

test.each<[string, Experiment, ReturnType<typeof createShop>, string[]]>([
  ['a policy that blocks the start', 'deploy', [...createShop(AT_START), DENY_DB], [DENIED]],
  ['a host that the input lacks', 'deploy', createShop('bd:80'), [`warning dependency ${API}`]],
  ['a wrong host at the start', 'deploy', createShop('bd:80 atStart=true'), [`error dependency ${API}`]],
  ['a wrong port', 'deploy', createShop('db:81'), [`error dependency ${API}`]],
  [
    'an error on the called path',
    'deploy',
    createShop('http://db/rows', { behaviour: 'serves: 80/rows=500' }),
    [`error dependency ${API}`],
  ],
  [
    'a cycle of requests',
    'deploy',
    createShop('http://db', { behaviour: 'dependsOn: http://api' }),
    [`error dependency ${API}`, `error dependency ${DB}`],
  ],
  ['an unset variable', 'deploy', createShop('$(DB_URL)'), [`error dependency ${API}`]],
  ['a crash of its own', 'deploy', createShop(`${AT_START}; exitCode: 1`), [`error crash ${API}`]],
  [
    'a database that cannot start',
    'deploy',
    createShop(AT_START, { container: { image: 'registry.invalid/db' } }),
    [`error image-pull ${DB}`, `warning dependency ${API}`],
  ],
  [
    'a cycle beside a crash',
    'deploy',
    [
      ...createShop(AT_START, { behaviour: 'dependsOn: api:80 atStart=true' }),
      ...tier('other', { behaviour: 'exitCode: 1' }),
    ],
    ['error crash Deployment/default/other', `error dependency ${API}`, `error dependency ${DB}`],
  ],
  [
    'the Service of an operator',
    'deploy',
    [...createShop('pg-rw:5432 atStart=true'), POSTGRES],
    [`warning dependency ${API}`],
  ],
  ['a crash at the start that heals', 'drain', createShop(AT_START, SLOW_SINGLE), [`warning restarts ${API}`]],
  ['a readiness probe', 'drain', createShop('db:80 paths=*', SLOW_SINGLE), [`warning dependent-probe ${API}`]],
  ['a liveness probe', 'drain', createShop('db:80 paths=/live', SLOW_SINGLE, LIVENESS), [`error restarts ${API}`]],
  [
    'a database without preStop',
    'rollout',
    createShop('db:80', { container: { lifecycle: undefined } }),
    [`warning dropped-requests ${DB}`],
  ],
  ...soakRows<[string, Experiment, ReturnType<typeof createShop>, string[]]>(
    ['a wrong host behind a probe', 'deploy', createShop('bd:80 paths=*'), [`error dependency ${API}`]],
    [
      'a cycle at the start',
      'deploy',
      createShop(AT_START, { behaviour: 'dependsOn: api:80 atStart=true' }),
      [`error dependency ${API}`, `error dependency ${DB}`],
    ],
    [
      'a wrong host beside an operator',
      'deploy',
      [...createShop('bd:80 atStart=true'), POSTGRES],
      [`error dependency ${API}`],
    ],
    ['a wrong port', 'rollout', createShop('db:81'), [`error dependency ${API}`]],
    ['a database with one replica', 'drain', createShop('db:80', SLOW_SINGLE), []],
  ),
])('the findings for %s, in %s', (_, experiment, manifests, expected) => {
  const cluster = { nodes: 2, zones: 1 }
  // The default look-ahead would follow a crash loop until its steps are used up. This one reaches the next crash.
  const limits = { timeout: '90s', lookAhead: '90s' } as const
  const { findings } = checkManifests(manifests, { ...limits, verify: false, experiments: [experiment], cluster })
  expect([...new Set(findings.map(({ severity, cause, object }) => `${severity} ${cause} ${object}`))].sort()).toEqual(
    expected,
  )
})

const directory = createTempDirectory()

test('a profile in the config file shows that a policy blocks the database', async () => {
  const manifests = join(directory, 'app.yaml')
  const config = join(directory, 'orrery.config.yaml')
  writeFileSync(manifests, [...createShop(''), DENY_DB].map((each) => JSON.stringify(each)).join('\n---\n'))
  writeFileSync(config, 'images: [{ image: example/api, dependsOn: ["db:80"] }]')
  const flags = [`--config=${config}`, '--experiment=deploy', '--no-verify']
  const { code, out, err } = await runCliCommand(checkCommand(), manifests, ...flags)
  expect(out + err).toMatch(/NetworkPolicy\/default\/db.*\[dependency\]\s+Deployment\/default\/api cannot reach db:80/)
  expect(code).toBe(1)
})

test('an address from a placeholder is no finding', async () => {
  const manifests = join(directory, 'incomplete.yaml')
  const shop = createShop('$(DB_URL) atStart=true', {}, { envFrom: [{ secretRef: { name: 'db' } }] })
  writeFileSync(manifests, shop.map((each) => JSON.stringify(each)).join('\n---\n'))
  const flags = ['--assume-missing', '--verbose', '--experiment=deploy', '--no-verify']
  const { code, out, err } = await runCliCommand(checkCommand(), manifests, ...flags)
  expect(out + err).not.toContain('[dependency]')
  expect(out + err).toContain('$(DB_URL)')
  expect(code, out + err).toBe(0)
})

test('a dependency that is called only for some paths takes its caller down', () => {
  const manifests = [...tier('api'), ...tier('db', SLOW_SINGLE)]
  const images = [{ image: 'example/api', dependsOn: [{ url: 'db:80', paths: ['/orders/*'] }] }]
  const options = { experiments: ['pod-loss'], maxOutage: '15s', verify: false, lookAhead: 0 } as const
  const { findings } = checkManifests(manifests, { ...options, cluster: { nodes: 1, zones: 1, images } })
  expect(findings.map(({ cause, object }) => `${cause} ${object}`)).toContain('long-outage Service/default/api')
})
