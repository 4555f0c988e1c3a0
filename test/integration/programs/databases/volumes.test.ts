/** What the stand-ins do with the volumes of their pods. */
import { expect, test } from 'vitest'
import { loadProgram } from '#cli/programs/load-program'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { STAND_IN_FOLDER } from './servers.ts'

async function startStandIn(image: string, mountPath: string, fields: object, scripts = {}): Promise<Cluster> {
  const program = await loadProgram(`${STAND_IN_FOLDER}/${image}.mjs`)
  const cluster = createCluster({ nodes: 1, images: [{ image, program }] })
  const metadata = { name: 'db' }
  const volumeMounts = [
    { name: 'data', mountPath },
    { name: 'scripts', mountPath: '/docker-entrypoint-initdb.d' },
  ]
  const volumes = [
    { name: 'data', emptyDir: {} },
    { name: 'scripts', configMap: metadata },
  ]
  const spec = { restartPolicy: 'Never', containers: [{ name: 'db', image, volumeMounts, ...fields }], volumes }
  cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: scripts }))
  cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec }))
  cluster.run('30s')
  return cluster
}

const listReports = (cluster: Cluster) =>
  cluster.assumptions
    .filter(({ feature }) => feature === 'unsupported-call')
    .map(({ detail = '' }) => detail)
    .sort()

test.for([
  ['/bitnami/redis/data', [], ['/bitnami without --dir']],
  ['/var/lib/redis/data', [], ['/var/lib/redis/data without --dir']],
  ['/bitnami', ['--dir', '/bitnami'], []],
  // The real server would lose its data too.
  ['/mistaken', [], []],
] as const)('Redis with a volume at %s and the arguments %j reports %j', async ([path, args, reports]) => {
  const cluster = await startStandIn('redis', path, { args })
  expect(cluster.logs('db')).toContain('Ready to accept')
  expect(listReports(cluster)).toEqual(reports.map((text) => expect.stringContaining(text)))
})

test('Redis reads its data from its workingDir', async () => {
  const command = ['sh', '-c', 'echo damaged > dump.jsonl; exec redis-server']
  const cluster = await startStandIn('redis', '/store', { workingDir: '/store', command })
  expect(cluster.logs('db')).toContain('"damaged" is not valid JSON')
})

test('PostgreSQL runs SQL scripts in order as its user, and reports other scripts and an unused volume', async () => {
  const scripts = {
    '4.sql': `DO $$ BEGIN RAISE '% has %', (SELECT tableowner FROM pg_tables WHERE tablename = 't'), (TABLE t); END $$`,
    '1.sql': "CREATE TABLE t AS SELECT 7; SET search_path = ''",
    '2.sh': 'true',
    '3.md': 'The image ignores this file.',
  }
  const env = [{ name: 'POSTGRES_USER', value: 'shop' }]
  const cluster = await startStandIn('postgres', '/var/lib/pgsql/data', { env }, scripts)
  const reports = ['/var/lib/pgsql without PGDATA', 'after "shop has 7"', 'initialization script 2.sh']
  expect(listReports(cluster)).toEqual(reports.map((text) => expect.stringContaining(text)))
})

test.for([
  ['postgres', 'postgres'],
  ['redis', 'redis-server'],
] as const)('%s does not silently serve in place of --version', async ([image, name]) => {
  const cluster = await startStandIn(image, '/data', { command: [name, '--version'] })
  expect(listReports(cluster)).toEqual([expect.stringContaining('version')])
})
