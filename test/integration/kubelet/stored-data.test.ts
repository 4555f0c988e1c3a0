/** What a volume has stored: an image's own volumes, a database's first password, and the writes of skipped commands. */
import { describe, expect, test } from 'vitest'
import { hashString } from '#actor-model/contract'
import type { core } from '#protocol/objects'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { type Cluster, createCluster, scenario } from '#runtime/public-api/index'
import { formatDiagnostics, runScenario } from '#runtime/public-api/testing'
import { makePod } from '#test/support/make-pod'
import { loadSource } from '#test/support/program-instance'
import { createSingleNodeCluster, execScript } from './helpers.ts'

type Container = Partial<core.Container>
const HOST_PATH = { hostPath: { path: '/srv/db', type: 'DirectoryOrCreate' } }

/** Replaces the pod `db` by one that mounts the same storage. */
function replacePod(cluster: Cluster, mountPath: string, container: Container, source: object = HOST_PATH): void {
  if (cluster.exists('pod', 'db')) cluster.kubectl('delete pod db --grace-period=1')
  const volumeMounts = [{ name: 'data', mountPath }, ...(container.volumeMounts ?? [])]
  const volumes = [
    { name: 'data', ...source },
    { name: 'secret', secret: { secretName: 'db', optional: true } },
  ]
  cluster.apply(makePod('db', { container: { name: 'c', ...container, volumeMounts }, spec: { volumes } }))
  cluster.runUntil((c) => c.pod('db').ready)
}
const listDetails = ({ assumptions }: Cluster, id: string) =>
  assumptions.filter(({ feature }) => feature === id).map(({ detail }) => detail)

const PGDATA = '/var/lib/postgresql/data'

describe("an image's own volume", () => {
  function survives(cluster: Cluster, image: string, mountPath: string, directory: string): boolean {
    const container = withPassword(image, 'POSTGRES_PASSWORD', 'first')
    replacePod(cluster, mountPath, container)
    expect(execScript(cluster, 'db', `mkdir -p ${directory}; echo a > ${directory}/f; cat ${directory}/f`)).toBe('a\n')
    replacePod(cluster, mountPath, container)
    return execScript(cluster, 'db', `cat ${directory}/f`) === 'a\n'
  }

  test.each([
    ['postgres:17-alpine', '/var/lib/postgresql', PGDATA, false],
    ['postgres:17', `${PGDATA}/`, PGDATA, true],
    ['postgres:17', '/var/lib/postgresql', '/var/lib/postgresql/pgdata', true],
    ['postgres:18', '/var/lib/postgresql', '/var/lib/postgresql/18/docker', true],
    ['postgres:18', '/var/lib', '/var/lib/postgresql/18/docker', false],
    ['postgis/postgis:16-3.4', '/var/lib/postgresql', PGDATA, false],
    ['pgvector/pgvector:pg16', '/var/lib/postgresql', PGDATA, false],
    ['pgvector/pgvector:0.8.1-pg18-trixie', '/var/lib/postgresql', PGDATA, true],
    ['timescale/timescaledb:latest-pg17', '/var/lib/postgresql', PGDATA, false],
    ['timescale/timescaledb:2.17.2-pg16-bitnami', '/var/lib/postgresql', PGDATA, true],
    ['mongo', '/data', '/data/db', false],
    ['mariadb:11', '/var/lib', '/var/lib/mysql', false],
    ['bitnamilegacy/postgresql:16', '/bitnami', '/bitnami/postgresql/data', false],
    ['bitnami/mysql:8', '/bitnami', '/bitnami/mysql/data', true],
  ])('%s with a volume at %s keeps %s: %s', (image, mountPath, directory, expected) => {
    const cluster = createSingleNodeCluster()
    expect(survives(cluster, image, mountPath, directory)).toBe(expected)
    expect(listDetails(cluster, 'image-volume')).toEqual([])
  })

  test.each([
    ['cri-o', true],
    ['docker', false],
  ] as const)('%s keeps the data below it: %s', (runtime, expected) => {
    expect(survives(createCluster({ nodes: 1, runtime }), 'mongo:8', '/data', '/data/db')).toBe(expected)
  })

  test.each(['/var/lib/postgresql', PGDATA])(
    'a tag without a version is assumed to fit a volume at %s',
    (mountPath) => {
      const cluster = createSingleNodeCluster()
      expect(survives(cluster, 'postgres:alpine', mountPath, PGDATA)).toBe(true)
      expect(listDetails(cluster, 'image-volume')).toEqual([
        `postgres:alpine is assumed to keep its data in ${mountPath}`,
      ])
    },
  )

  test.each([
    ['/var/lib/postgresql', PGDATA, true],
    ['/var/lib/postgresql', '/var/lib/postgresql/pgdata', false],
    [PGDATA, PGDATA, false],
  ])('with a volume at %s and the data in %s, a failure names it: %s', (mountPath, value, expected) => {
    const failing = scenario('fails', { nodes: 1 }, ({ cluster, assert }) => {
      replacePod(cluster, mountPath, {
        image: 'postgres:17',
        env: [
          { name: 'PGDATA', value },
          { name: 'POSTGRES_PASSWORD', value: 'first' },
        ],
      })
      assert.equal(execScript(cluster, 'db', `ls ${PGDATA}`), 'f\n')
    })
    const report = formatDiagnostics(runScenario(failing)).replace(/\s+/g, ' ')
    expect(report.includes(`Mount the volume data at ${PGDATA}.`)).toBe(expected)
  })

  test('is writable on a read-only root', () => {
    const cluster = createSingleNodeCluster()
    replacePod(cluster, '/other', { image: 'redis:7', securityContext: { readOnlyRootFilesystem: true } })
    expect(execScript(cluster, 'db', 'echo a > /data/f; cat /data/f')).toBe('a\n')
  })
})

test.each([false, true])('every container has /dev/shm, also on a full disk (read-only root: %s)', (isReadOnly) => {
  const cluster = createSingleNodeCluster()
  const securityContext = { readOnlyRootFilesystem: isReadOnly }
  replacePod(cluster, '/data', { image: 'busybox', command: ['sleep', '1d'], securityContext })
  cluster.faults.inject({ kind: 'fill-disk', host: 'node-1' })
  expect(execScript(cluster, 'db', 'test -d /dev/shm && echo a > /dev/shm/f; cat /dev/shm/f')).toBe('a\n')
})

const withPassword = (image: string, name: string, value: string, fields: Container = {}): Container => ({
  image,
  env: [{ name, value }],
  ...fields,
})
const postgres = (password: string, fields?: Container) =>
  withPassword('postgres:17', 'POSTGRES_PASSWORD', password, fields)
const withHook = (script: string): Container => ({
  lifecycle: { postStart: { exec: { command: ['sh', '-c', script] } } },
})
const listStoredData = (script: (cluster: Cluster) => void) =>
  runScenario(
    scenario('stored data', { nodes: 1 }, ({ cluster, assert }) => {
      script(cluster)
      assert.ok(cluster.pod('db').ready)
    }),
  ).warnings.filter(({ id }) => id.startsWith('stored-data'))

describe('the first password of a database', () => {
  const script = { command: ['sh', '-c', 'exec docker-entrypoint.sh postgres'] }
  test.each<[string, string, string, Container, number]>([
    ['postgres:17', PGDATA, 'POSTGRES_PASSWORD', { args: ['-c', 'fsync=off'] }, 1],
    ['postgres:17', PGDATA, 'POSTGRES_PASSWORD', script, 1],
    ['postgres:17', PGDATA, 'POSTGRES_PASSWORD', { args: ['pg_dump'] }, 0],
    ['postgres:17', '/var/lib/postgresql', 'POSTGRES_PASSWORD', {}, 0],
    ['postgres:18', '/var/lib/postgresql', 'POSTGRES_PASSWORD', {}, 1],
    ['pgvector/pgvector:pg16', PGDATA, 'POSTGRES_PASSWORD', {}, 1],
    ['mysql:8', '/var/lib/mysql', 'MYSQL_PASSWORD', {}, 1],
    ['mariadb:11', '/var/lib/mysql', 'MYSQL_ROOT_PASSWORD', {}, 1],
    ['mariadb:11', '/var/lib/mysql', 'MARIADB_PASSWORD', {}, 1],
    ['bitnami/mysql:8', '/bitnami/mysql', 'MYSQL_ROOT_PASSWORD', {}, 1],
    ['bitnami/mariadb:11', '/bitnami/mariadb', 'MARIADB_ROOT_PASSWORD', {}, 1],
    ['bitnami/mongodb:8', '/bitnami/mongodb', 'MONGODB_ROOT_PASSWORD', {}, 1],
    ['mongo:8', '/data/db', 'MONGO_INITDB_ROOT_PASSWORD', {}, 1],
    ['rabbitmq:4', '/var/lib/rabbitmq', 'RABBITMQ_DEFAULT_PASS', {}, 1],
    ['bitnami/postgresql:16', '/bitnami/postgresql', 'POSTGRES_PASSWORD', {}, 1],
    ['redis:7', '/data', 'REDIS_PASSWORD', {}, 0],
  ])('%s with a volume at %s and another %s, %j', (image, mountPath, name, fields, count) => {
    const cluster = createSingleNodeCluster()
    for (const password of ['first', 'first', 'second']) {
      expect(listDetails(cluster, 'stored-password')).toEqual([])
      replacePod(cluster, mountPath, withPassword(image, name, password, fields))
    }
    expect(listDetails(cluster, 'stored-password')).toHaveLength(count)
  })

  test('may come from a file, whose final newline does not count', () => {
    const cluster = createSingleNodeCluster()
    replacePod(cluster, PGDATA, postgres('first'))
    const volumeMounts = [{ name: 'secret', mountPath: '/secret' }]
    for (const password of ['first\n', 'second']) {
      expect(listDetails(cluster, 'stored-password')).toEqual([])
      cluster.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password } })
      replacePod(
        cluster,
        PGDATA,
        withPassword('postgres:17', 'POSTGRES_PASSWORD_FILE', '/secret/password', { volumeMounts }),
      )
    }
    expect(listDetails(cluster, 'stored-password')).toEqual([expect.stringMatching(/^POSTGRES_PASSWORD_FILE differs/)])
  })

  test.each([
    ['true', 1],
    [`rm -rf ${PGDATA}/lost+found`, 1],
    [`rm -rf ${PGDATA}/*`, 0],
    [`find ${PGDATA} -mindepth 1 ! -name lost+found -delete`, 0],
    [`find ${PGDATA} -mindepth 1 -exec rm -r {} +`, 0],
    [`find ${PGDATA} -name '*.pid' -delete`, 1],
    [`touch ${PGDATA}/f; rm -rf ${PGDATA}/*`, 0],
  ])('after %s, another one gives %i warnings', (command, count) => {
    const warnings = listStoredData((cluster) => {
      replacePod(cluster, PGDATA, postgres('first', withHook(command)))
      replacePod(cluster, PGDATA, postgres('second'))
    })
    expect(warnings.map(({ id }) => id)).toEqual(Array(count).fill('stored-data:Pod/default/db'))
  })

  test.each(['a hook', 'a task'])('may be changed within the database by %s', (changer) => {
    const command = ['psql', '-c', "ALTER USER postgres PASSWORD 'second'"]
    const warnings = listStoredData((cluster) => {
      replacePod(cluster, PGDATA, postgres('first'))
      if (changer === 'a task')
        cluster.apply(
          makePod('task', { container: { image: 'postgres:17', command }, spec: { restartPolicy: 'Never' } }),
        )
      const hook = changer === 'a hook' ? { lifecycle: { postStart: { exec: { command } } } } : {}
      replacePod(cluster, PGDATA, postgres('second', hook))
      cluster.run('10s')
    })
    expect(warnings).toEqual([])
  })

  test.each([
    [`psql -c "ALTER USER postgres PASSWORD '$NEW'"`, 0],
    [`pw=$(cat /secret/password); echo "ALTER USER postgres PASSWORD :'pw'" | psql -v pw="$pw"`, 0],
    ['psql -f /secret/rotate.sql', 0],
    [`PGPASSWORD=$NEW psql -c "ALTER USER app PASSWORD 'other'"`, 1],
  ])('after %s, the second password gives %i warnings', (command, count) => {
    const warnings = listStoredData((cluster) => {
      const stringData = { password: 'second\n', 'rotate.sql': "ALTER ROLE postgres\nWITH PASSWORD 'second';" }
      cluster.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData })
      const env = [
        { name: 'POSTGRES_PASSWORD', value: 'first' },
        { name: 'NEW', value: 'second' },
      ]
      const volumeMounts = [{ name: 'secret', mountPath: '/secret' }]
      replacePod(cluster, PGDATA, postgres('first', { env, volumeMounts, ...withHook(command) }))
      replacePod(cluster, PGDATA, postgres('second'))
    })
    expect(warnings).toHaveLength(count)
  })

  test('is kept on remote storage too, and its hash is in no listing or trace', () => {
    const cluster = createSingleNodeCluster()
    const nfs = { nfs: { server: 'nas', path: '/db' } }
    const hook = withHook(`psql -c "ALTER USER postgres PASSWORD '$POSTGRES_PASSWORD'"`)
    const trace = recordTrace(cluster, () => {
      for (const password of ['first', 'second']) replacePod(cluster, PGDATA, postgres(password, hook), nfs)
    })
    expect(listDetails(cluster, 'stored-password')).toHaveLength(1)
    expect(execScript(cluster, 'db', `ls -A ${PGDATA}`)).toBe('')
    expect(JSON.stringify(trace)).toContain('passwordHashes')
    // An HTML report embeds the trace.
    const published = JSON.stringify([trace, cluster.assumptions, cluster.recording])
    for (const password of ['first', 'second']) expect(published).not.toContain(String(hashString(password)))
  })
})

const program = await loadSource({
  'main.js': `const fs = require('fs')
  fs.writeFileSync('/v/other', 'its own')
  console.log(fs.readFileSync('/v/f', 'utf8'), fs.readFileSync('/v/other', 'utf8'))
  setInterval(() => {}, 60000)`,
})

describe('a script that is not simulated to its end', () => {
  const store = (script: string): Container => ({
    image: 'store',
    command: ['sh', '-c', script],
    env: [{ name: 'DIR', value: '/data/other' }],
  })
  const WIPE = '[ -f /etc/keep ] || rm -rf /data/base; exec server'

  test.each([
    [WIPE, 1],
    ['rm -rf /data/base/$(version); exec server', 1],
    ['wipe() { find /data -delete; }; if check; then wipe; fi; exec server', 1],
    ['if check; then echo a > "$TARGET"; fi; exec server', 1],
    ['if check; then migrate --dir=/data; fi; exec server', 1],
    ['if check; then DIR=/data; fi; rm -r $DIR; exec server', 1],
    ['migrate; rm -rf /data/base; server', 1],
    ['if check; then rm -rf "$DIR" /tmp/*; fi; exec server', 0],
    ['mkdir -p /data/base; if check; then ls /data > /dev/null; fi; exec server --dir /data', 0],
    ['while true; do server /data; sleep 1; done', 0],
    ['if check; then :; fi; exec env A=b server /data', 0],
    ['if check; then timeout 5 rm -r /data/base; fi; exec server', 1],
    ['exec server', 0],
    ['server /data & wait', 0],
    ['migrate /data; exec server', 1],
    ['rsync -a --delete /tmp/ /data/; sleep 1d', 1],
    ['find /data -mindepth 1 -delete; exec server', 1],
    ["touch /data/a.pid; find /data -name '*.pid' -delete; exec server", 0],
    ["mkdir /data/base; find /data -name 'ba*' -exec rm -r {} +; exec server", 1],
    ['truncate -s 0 /data/base/f; exec server', 1],
    ['find /data -mindepth 1 | xargs rm -r; exec server', 1],
    ['find /data -mindepth 1 | xargs -r chown -R 1001; exec server', 0],
    ['find /data -exec chown 1001 {} +; exec server', 0],
  ])('%s may have written /data/base: %i', (script, count) => {
    const cluster = createSingleNodeCluster()
    replacePod(cluster, '/data', store(script))
    cluster.exec('db', 'mkdir -p /data/base; echo a > /data/base/f')
    expect(listDetails(cluster, 'skipped-write')).toEqual([])
    cluster.exec('db', 'cat /data/base/f')
    expect(listDetails(cluster, 'skipped-write')).toHaveLength(count)
  })

  test.each([
    ['ls /d/* | xargs rm', 1],
    ['cd /d; ls | xargs rm', 1],
    ['echo f | xargs -I{} rm /d/{}', 1],
    ['find /d -type f | xargs rm -f', 1],
    ['rsync -a --delete /tmp/ /d/', 1],
    ['tar xzf /backup.tgz -C /d', 1],
    ['gzip /d/f', 1],
    ['cd /d; gzip f', 1],
    ['migrate --dir=/d', 1],
    ['gzip /d/other', 0],
    ['ls /d/* | xargs -n 1 chown 1001', 0],
    ['chown -R 1001 /d; du /d; su-exec root chown 1001 /d/f', 0],
    ['install -d -o 1001 /d; ln -s /d/f /tmp/f; rsync -a /d/ /tmp/', 0],
    ['cd /d; migrate up --prefix /', 0],
  ])('%s in an init container may have changed /d/f: %i', (script, count) => {
    const cluster = createSingleNodeCluster()
    const volumeMounts = [{ name: 'd', mountPath: '/d' }]
    const initContainers = [{ name: 'init', ...store(`echo old > /d/f; ${script}`), volumeMounts }]
    const spec = { initContainers, volumes: [{ name: 'd', emptyDir: {} }] }
    cluster.apply(makePod('db', { container: { ...store('exec server --dir /d'), volumeMounts }, spec }))
    cluster.runUntil((c) => c.pod('db').ready)
    expect(execScript(cluster, 'db', 'cat /d/f')).toBe('old\n')
    expect(listDetails(cluster, 'skipped-write')).toHaveLength(count)
  })

  test.each(['ls /data', 'test -e /data/base', 'wc -l < /data/base/f', 'tar c /data/base', 'cp /data/base/f /tmp'])(
    '%s is a read',
    (command) => {
      const cluster = createSingleNodeCluster()
      replacePod(cluster, '/data', store(WIPE))
      cluster.exec('db', command)
      expect(listDetails(cluster, 'skipped-write')).toHaveLength(1)
    },
  )

  test.each([
    ['a hook', { lifecycle: { postStart: { exec: { command: ['sh', '-c', 'if check; then rm /data/f; fi'] } } } }, 1],
    ['a probe', { readinessProbe: { exec: { command: ['sh', '-c', 'if check; then rm /data/f; fi'] } } }, 0],
  ])('in %s counts %i times', (_, fields, count) => {
    const cluster = createSingleNodeCluster()
    replacePod(cluster, '/data', { image: 'store', ...fields })
    cluster.exec('db', 'ls /data')
    expect(listDetails(cluster, 'skipped-write')).toHaveLength(count)
  })

  test.each([
    ['rm /v/f', 1],
    ['rm /v/other', 0],
  ])('that may %s counts %i times for a web server and for a Node.js program', (command, count) => {
    const volumeMounts = [{ name: 'v', mountPath: '/v' }]
    const script = `echo a > /v/f; if check; then ${command}; fi`
    const initContainers = [{ name: 'init', image: 'store', command: ['sh', '-c', script], volumeMounts }]
    const spec = { initContainers, volumes: [{ name: 'v', emptyDir: {} }] }
    const web = { image: 'nginx', volumeMounts: [{ name: 'v', mountPath: '/usr/share/nginx/html' }] }
    const cluster = createCluster({ nodes: 1, images: [{ image: 'reader', program }] })
    cluster.apply(makePod('web', { container: web, spec }))
    cluster.runUntil((c) => c.pod('web').ready)
    expect(cluster.request(`http://${cluster.pod('web').object?.status?.podIP}/f`).status).toBe(200)
    expect(listDetails(cluster, 'skipped-write')).toHaveLength(count)
    cluster.apply(makePod('reader', { container: { image: 'reader', volumeMounts }, spec }))
    cluster.runUntil((c) => c.pod('reader').ready && c.logs('reader') !== '')
    expect(listDetails(cluster, 'skipped-write')).toHaveLength(2 * count)
  })

  test('gives a warning when another pod checks the files', () => {
    const warnings = listStoredData((cluster) => {
      replacePod(cluster, '/data', store(WIPE))
      const container = { image: 'busybox', command: ['ls', '/v'], volumeMounts: [{ name: 'v', mountPath: '/v' }] }
      cluster.apply(
        makePod('reader', { container, spec: { restartPolicy: 'Never', volumes: [{ name: 'v', ...HOST_PATH }] } }),
      )
      cluster.runUntil((c) => c.pod('reader').phase === 'Succeeded')
    })
    expect(warnings.map(({ message }) => message)).toEqual([
      expect.stringContaining('the volume v was read after a script of Pod/default/db stopped at /etc/keep.'),
    ])
  })
})
