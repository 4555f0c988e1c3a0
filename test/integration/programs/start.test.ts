/** How a container's command leads to a program. npm, tsx, dash and ash are compared with the real ones. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { constants, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { loadProgram } from '#cli/programs/load-program'
import { PROGRAM_START_TOPIC } from '#machines/container/node-process/observation'
import { type Cluster, createCluster, scenario } from '#runtime/public-api/index'
import { checkManifests, runScenario } from '#runtime/public-api/testing'
import { service, web } from '#test/support/fixtures/manifest-check'
import { createSymbolicLink, skipUnlessInstalled } from '#test/support/prerequisites'
import { sampleRows, soakRows } from '#test/support/soak'

const scripts = {
  start: 'node src/server.js',
  direct: 'exec node src/server.js',
  prejob: 'echo $npm_lifecycle_event $npm_package_name $npm_package_version',
  job: 'node -r ./b.js tool',
  postjob: 'npm run -s broken',
  broken: 'echo failing; exit 7',
  postbroken: 'echo unreachable',
  build: 'tsc',
  'prestart:nest': 'npm run build',
  'start:nest': 'prisma migrate && cross-env MODE=cross nest start',
  'start:piped': 'nest start | cat',
  'start:hosted': 'host-cli start dist/server.js',
  'start:other': 'host-cli start /app/a.js',
  'start:wrapped': 'host-cli -- node .',
  serve: 'nest start',
  slow: 'node slow.js',
  presetup: 'schema pre',
  setup: 'schema first && npx schema middle && schema last',
}
const dependencies = { '@shop/host-cli': '1', '@nestjs/cli': '1', absent: '1' }
const FILES = {
  'package.json': JSON.stringify({ name: 'shop', version: '1.2.3', main: 'out/server.js', scripts, dependencies }),
  'node_modules/@shop/host-cli/package.json': '{ "bin": "./cli.js", "exports": {} }',
  'node_modules/@shop/host-cli/cli.js': 'require(process.argv.pop())',
  'node_modules/@nestjs/cli/package.json': '{ "bin": { "nest": "nest.js" } }',
  'node_modules/@nestjs/cli/nest.js': '',
  'node_modules/@shop/schema-kit/package.json': '{ "name": "@shop/schema-kit", "bin": { "schema": "cli" } }',
  'node_modules/@shop/schema-kit/cli': "#!/usr/bin/env node\nconsole.log('schema', ...process.argv.slice(2))",
  'node_modules/.bin/native': '\x7fELF',
  'seed.ts': 'enum Step { seed }\nconsole.log(Step[0], ...process.argv.slice(2))',
  'typed/main.ts': `
    import { type Unused, Box } from './box.js'
    import { name } from './folder'
    console.log(new Box(1), name, typeof require, require.main === module)
    process.exitCode = 6`,
  'typed/box.ts': 'export type Unused = 1\nexport class Box { constructor(readonly size: number) {} }',
  'typed/folder/index.ts': "export const name: number = 'unchecked'",
  'typed/module.mts':
    "console.log(await Promise.resolve<string>(typeof require), import.meta.url.split('/').pop())\nthrow 1",
  'task.ts': "console.log('task.ts')",
  'b.ts': "console.log('b.ts')",
  'task/index.js': "console.log('task')",
  'load-seed.js': "require('./seed')",
  'bare/package.json': '{}',
  'bare/server.js': `
    const fs = require('node:fs')
    fs.mkdirSync('/store/a', { recursive: true })
    for (const path of ['/store/1', '/store/a/2', '/store/b/3', '/etc/shop']) fs.existsSync(path)
    require('node:http').createServer((request, response) => response.end(request.headers.host)).listen(8080)`,
  'tsconfig.json': '{ "compilerOptions": { "outDir": "out" } }',
  'src/server.js': `
    setTimeout(() => {}, 120_000)
    for (const name of ['SIGTERM', 'SIGINT'])
      process.on(name, () => { console.log(name); setTimeout(() => process.exit(3), 10) })
    const { MODE } = process.env
    console.log('server', ...process.argv.slice(2), ...(MODE ? [MODE, __dirname] : []))`,
  'dist/server.js': "console.log('stale')",
  'src/admin/server.js': '',
  'dist/admin/server.js': "console.log('admin')",
  'tool.js': "console.log('tool', process.argv.slice(2).join())",
  'test/fail.js': 'process.exit(4)',
  'slow.js': `
    const server = require('node:http').createServer((_, response) => setTimeout(() => response.end(), 4_000)).listen(80)
    process.on('SIGTERM', () => setTimeout(() => server.close(), 2_000))`,
  'bin/www': "#!/usr/bin/env node\nconsole.log('www')",
  'a.js': "console.log('a')",
  'library.mjs': 'export default () => {}',
  'gc.js': 'console.log(typeof gc)',
  'b.js': "console.log('b')",
  'c.mjs': "console.log('c')",
  'docker/entrypoint.sh': '#!/bin/sh\nset -e\nnode tool.js migrate\nexec "$@"\n',
  ash: '#!/bin/sh\nexec busybox ash "$@"\n',
  Dockerfile: `FROM node:24 AS base
    WORKDIR /srv/shop
    ENV MODE=image
    FROM base
    COPY docker/entrypoint.sh /usr/local/bin/
    STOPSIGNAL SIGINT
    ENTRYPOINT ["tini", "--", "entrypoint.sh"]
    CMD ["node", "dist/server.js"]`,
  'debian.dockerfile': 'FROM node:24-slim\nCMD node src/server.js',
  'alpine.dockerfile': 'FROM node:24-alpine\nCMD node src/server.js',
}

let folder: string
let base: Cluster

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'orrery-start-'))
  for (const [path, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text, { mode: 0o755 })
  }
  createSymbolicLink('../@shop/schema-kit/cli', join(folder, 'node_modules/.bin/schema'))
  const entry = join(folder, 'src/server.js')
  const programs = {
    plain: await loadProgram(entry, { dockerfile: false }),
    bare: await loadProgram(join(folder, 'bare/server.js')),
    built: await loadProgram(entry),
    library: await loadProgram(join(folder, 'library.mjs'), { dockerfile: false }),
    other: await loadProgram(join(folder, 'a.js')),
    'with-dash': await loadProgram(entry, { dockerfile: join(folder, 'debian.dockerfile') }),
    'with-ash': await loadProgram(entry, { dockerfile: join(folder, 'alpine.dockerfile') }),
  }
  base = createCluster({ nodes: 1, images: Object.entries(programs).map(([image, program]) => ({ image, program })) })
})
afterAll(() => rmSync(folder, { recursive: true }))

function startPod(container: object, restartPolicy = 'Never'): Cluster {
  const cluster = base.fork()
  const spec = { restartPolicy, containers: [{ name: 'main', image: 'plain', ...container }] }
  cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'app' }, spec }))
  cluster.runUntil((c) => c.pod('app').object?.status?.phase !== 'Pending')
  cluster.run('1s')
  return cluster
}

/** A deadline stops the container as a deletion does, but keeps the pod and its log. */
function stopPod(cluster: Cluster) {
  cluster.kubectl(`patch pod app -p '{"spec":{"activeDeadlineSeconds":1}}'`)
  return waitForExit(cluster)
}

function waitForExit(cluster: Cluster) {
  const getExitCode = () => cluster.pod('app').object?.status?.containerStatuses?.[0]?.state?.terminated?.exitCode
  cluster.runUntil(() => getExitCode() !== undefined)
  return { log: cluster.logs('app').trim(), exitCode: getExitCode() }
}

const listAssumptions = ({ assumptions }: Cluster) =>
  [...new Set(assumptions.map(({ feature }) => feature))].sort().join()

describe('commands', () => {
  test.each([
    ['library', 'npm -s run start:nest', true],
    ['library', 'node missing.js', true],
    ['library', 'node library.mjs', false],
    ['other', 'node missing.js', false],
  ])('the entry of %s ends at once under `%s`, which counts as a wrong guess: %s', (image, command, isWrong) => {
    const cluster = startPod({ image, command: command.split(' ') }, 'Always')
    expect(listAssumptions(cluster).includes('unsupported-call')).toBe(isWrong)
  })

  test.each([
    ['node --max_old_space_size=64 -r ts-node/register dist/server -x', 'server -x', ''],
    ['node --expose_gc gc.js', 'function', ''],
    ['node gc.js', 'undefined', ''],
    ['node .', 'server', ''],
    ['node dist/admin/server.js', 'admin', ''],
    ['node task', 'task', ''],
    ['./bin/www', 'www', ''],
    ['sh docker/entrypoint.sh node a.js', 'tool migrate\na', ''],
    ['node missing.js', 'server', 'program-entry'],
    ['node /usr/src/app/a.js', 'a', 'program-entry'],
    ['node --env-file .env a.js', 'a', 'unsupported-call'],
    ['node -r ./dist/tracing.js a.js', 'a', 'unsupported-call'],
    ['yarn start -x', 'server -x', 'program-shell'],
    ['pnpm direct -- x', 'server -- x', 'program-shell'],
    ['npm -s run direct', 'server', ''],
    ['npm -s run start:prod', 'server', 'program-entry,program-shell'],
    ['npm -s run start:piped', 'server', 'program-entry,program-shell'],
    ['npm -s run start:nest', 'server cross /app/src', 'program-entry,program-shell,skipped-command'],
    ['npm -s run start:hosted', 'server start', 'program-shell'],
    ['npm -s run start:other', 'a', 'program-shell'],
    ['npm -s run start:wrapped', 'server', 'program-entry,program-shell'],
    ['/usr/bin/server --port 1', 'server --port 1', 'program-entry'],
    ['server-server -x', 'server -x', 'program-entry'],
    ['npm -s run serve', '', 'program-log,program-shell,skipped-command'],
    ['npm start --workspace=api', '', 'program-log,skipped-command'],
    ['schema up', 'schema up', ''],
    ['./node_modules/.bin/schema up', 'schema up', ''],
    ['node node_modules/.bin/schema up', 'schema up', ''],
    ['npx @shop/schema-kit@1 up', 'schema up', 'program-shell'],
    ['npx -p @shop/schema-kit schema -p', 'schema -p', 'program-shell'],
    ['yarn schema up', 'schema up', 'program-shell'],
    ['pnpm exec schema up', 'schema up', 'program-shell'],
    ['npx host-cli start dist/server.js', 'server start', 'program-shell'],
    ['native', '', 'program-log,skipped-command'],
    ['tsx watch --clear-screen=false src/server.js', 'server', ''],
    ['tsx load-seed.js', 'seed', ''],
    ['npx ts-node -T -P tsconfig.json -r ./a.js seed -T', 'a\nseed -T', 'program-shell'],
  ])('%s logs %j', (command, log, assumptions) => {
    const cluster = startPod(
      { command: command.split(' ') },
      assumptions.includes('program-entry') ? 'Always' : 'Never',
    )
    expect([cluster.logs('app').trim(), listAssumptions(cluster)]).toEqual([log, assumptions])
    // Without this note, a test is inconclusive.
    expect(cluster.system.notes.get(PROGRAM_START_TOPIC) !== undefined).toBe(log.startsWith('server'))
  })

  test('the assumption about npx leaves out the arguments', () => {
    const { assumptions } = startPod({ command: ['npx', 'schema', '--password', 's3cret'] })
    expect(assumptions).toMatchObject([{ detail: 'npx schema passes signals to dash' }])
  })

  test.each(['server', 'npm run start:wrapped --', 'npm run start:prod --'])(
    'the assumptions about `%s` leave out the arguments',
    (command) => {
      const cluster = startPod({ command: [...command.split(' '), 'secret', '--password', 'secret'] }, 'Always')
      expect(listAssumptions(cluster)).toContain('program-entry')
      expect(JSON.stringify(cluster.assumptions)).not.toContain('secret')
    },
  )

  test('probes, hooks and exec run files of the package and of the container, but never guess the entry', () => {
    const cluster = startPod({
      readinessProbe: { exec: { command: ['node', 'test/fail.js'] } },
      lifecycle: { postStart: { exec: { command: ['sh', '-c', 'node tool.js hook > /tmp/hook'] } } },
    })
    expect(cluster.pod('app').ready).toBe(false)
    expect(cluster.exec('app', ['cat', '/tmp/hook']).stdout).toBe('tool hook\n')
    expect(cluster.exec('app', ['sh', '-c', 'echo "process.exit(5)" > /tmp/a.js; node /tmp/a.js']).exitCode).toBe(5)
    expect(cluster.exec('app', ['timeout', '1', 'node', '.']).stdout).toBe('server\nSIGTERM\n')
    const guessed = startPod({ readinessProbe: { exec: { command: ['node', 'missing.js'] } } })
    expect(listAssumptions(guessed)).toBe('unknown-program')
    const named = startPod({ readinessProbe: { exec: { command: ['server', '--version'] } } })
    expect(listAssumptions(named)).toBe('unknown-program')
  })
})

test.each([
  ['true', 'npx absent up s3cret && node .', false, 'inconclusive'],
  ['node dist/absent.js', 'node .', false, 'inconclusive'],
  ['true', 'npm run start:absent && node .', false, 'inconclusive'],
  ['absent up', 'node --env-file=.env .', true, 'inconclusive'],
  ['absent up', 'npx absent up && tsx src/server.js', true, 'passed'],
  ['npx schema up', 'chown 1 /tmp && npx schema up && node .', false, 'failed'],
  ...soakRows<[string, string, boolean, string]>(
    ['true', 'absent up; host-cli dist/server.js', false, 'inconclusive'],
    ['npm run start:absent', 'node .', false, 'inconclusive'],
    ['npx absent up', 'node .', false, 'inconclusive'],
  ),
])('after the init container `%s` and `%s`, a test that asserts %s is %s', (init, main, holds, status) => {
  const toContainers = (name: string, script: string) => [{ name, image: 'plain', command: ['sh', '-c', script] }]
  const spec = { initContainers: toContainers('init', init), containers: toContainers('main', main) }
  const images = base.options.images.filter(({ image }) => image === 'plain')
  let log = ''
  const verdict = runScenario(
    scenario('start', { nodes: 1, images }, ({ cluster, run, assert }) => {
      cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'app' }, spec }))
      run('20s')
      log = cluster.logs('app')
      assert.ok(holds)
    }),
  )
  expect([verdict.status, log]).toEqual([status, expect.stringContaining('server')])
  if (status === 'inconclusive')
    expect(verdict.inconclusive[0]?.message).toMatch(
      /^`(absent up|npm run start:absent|node dist\/absent\.js)` was skipped in Pod/,
    )
})

describe.each(['containers', 'initContainers'])("in a Job's %s", (field) => {
  test.each([
    ['node -r ./a.js dist/migrate secret', 'node dist/migrate'],
    ['tsx scripts/v2.ts', 'tsx scripts/v2.ts'],
    ['npm -s run start:migrate secret', 'npm run start:migrate'],
    ['yarn start:migrate secret', 'yarn start:migrate'],
    ['npm run start:wrapped', 'host-cli'],
    ['npx absent secret', 'absent'],
  ])('`%s` is skipped as `%s`, and the server does not run', (command, detail) => {
    const cluster = base.fork()
    const spec = {
      restartPolicy: 'Never',
      containers: [{ name: 'main', image: 'plain', command: ['true'] }],
      [field]: [{ name: 'task', image: 'plain', command: command.split(' ') }],
    }
    cluster.apply(
      JSON.stringify({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'task' }, spec: { template: { spec } } }),
    )
    cluster.kubectl('wait --for=condition=Complete job/task')
    expect(cluster.assumptions.filter(({ feature }) => feature === 'skipped-command')).toMatchObject([{ detail }])
    expect(cluster.system.notes.get(PROGRAM_START_TOPIC)).toBeUndefined()
  })
})

describe('a package with only server.js', () => {
  let cluster: Cluster
  beforeAll(() => {
    cluster = startPod({ image: 'bare', command: ['npm', 'start'] })
  })

  test('npm start runs that file without a guess', () => {
    expect(listAssumptions(cluster)).toBe('program-file,program-shell')
  })

  test('the files that it misses in its own directories are one assumption', () => {
    const missing = cluster.assumptions.filter(({ feature }) => feature === 'program-file')
    expect(missing.map(({ detail }) => detail).sort()).toEqual(['/etc/shop', '/store/*'])
  })

  test('the Host header has the port of the URL', () => {
    const address = `${cluster.pod('app').object?.status?.podIP}:8080`
    expect(cluster.request(address).body).toBe(address)
    expect(cluster.request(address, { host: 'shop' }).body).toBe('shop')
    expect(cluster.request(address, { headers: { Host: 'shop:1' } }).body).toBe('shop:1')
    expect(cluster.exec('app', ['curl', '-s', address]).stdout).toBe(address)
  })
})

describe('stopping', () => {
  const waitingShell = ['bash', '-c', 'trap : TERM; node .']
  test.each([
    [{ image: 'built' }, 'tool migrate\nserver image /srv/shop/src\nSIGINT', 3],
    [{ image: 'built', args: ['node', 'a.js'] }, 'tool migrate\na', 0],
    [
      { image: 'built', command: ['node', '.'], env: [{ name: 'MODE', value: 'pod' }] },
      'server pod /srv/shop/src\nSIGINT',
      3,
    ],
    [{ image: 'with-dash' }, 'server', 137],
    [{ image: 'with-dash', args: ['a.js'] }, 'a', 0],
    [{ image: 'with-ash' }, 'server\nSIGTERM', 3],
    [{ command: ['npm', '-s', 'start'] }, 'server\nnpm error signal SIGTERM', 1],
    [{ command: ['yarn', 'direct'] }, 'server', 1],
    [{ command: ['dumb-init', ...waitingShell] }, 'server\nSIGTERM', 3],
    [{ command: ['tini', '-g', ...waitingShell] }, 'server\nSIGTERM', 3],
    [{ command: ['tini', ...waitingShell] }, 'server', 137],
  ])('%j', (container, log, exitCode) => {
    expect(stopPod(startPod(container))).toEqual({ log, exitCode })
  })
})

test.each([
  [{ image: 'built' }, 'dockerfile', 'Dockerfile starts tini -- entrypoint.sh node dist/server.js'],
  [{ image: 'other' }, 'unused-dockerfile', 'which is not known to run a.js'],
  [{ command: ['sh', '-c', 'node a.js'] }, 'program-shell', 'sh is assumed to be ash'],
])('%j is reported as %s', (container, feature, detail) => {
  expect(startPod(container).assumptions).toMatchObject([{ feature, detail: expect.stringContaining(detail) }])
})

test('the check only warns of the requests that npm cuts off, and names the shell', async () => {
  const images = [{ image: 'slow', program: await loadProgram(join(folder, 'slow.js')) }]
  const app = web({}, {}, { image: 'slow', command: ['npm', 'run', 'slow'], lifecycle: undefined })
  const cluster = { nodes: 1, zones: 1, images }
  const { findings } = checkManifests([app, service()], {
    cluster,
    experiments: ['rollout'],
    verify: false,
    timeout: '30s',
    lookAhead: '30s',
  })
  expect(findings).toMatchObject([
    { cause: 'dropped-requests', severity: 'warning', assumption: expect.stringContaining('passes signals to dash') },
  ])
})

test('a Dockerfile that is named must exist', async () => {
  await expect(loadProgram(join(folder, 'a.js'), { dockerfile: 'typo' })).rejects.toThrow('Dockerfile typo')
})

describe('compared with the real programs', () => {
  /** Sends SIGTERM once the server has started. A server that does not get it outlives the command. */
  async function runOnHost([name = '', ...args]: readonly string[], shell: string) {
    const env = {
      PATH: process.env['PATH'],
      HOME: folder,
      npm_config_script_shell: shell,
      npm_config_update_notifier: 'false',
    }
    const child = spawn(name, args, { cwd: folder, env, detached: true, stdio: ['ignore', 'pipe', 'ignore'] })
    const killGroup = () => void spawnSync('dash', ['-c', `kill -KILL -${child.pid}`])
    onTestFinished(killGroup)
    child.on('exit', killGroup)
    let log = ''
    child.stdout.on('data', (text) => {
      log += text
      if (log.endsWith('\nserver\n')) child.kill('SIGTERM')
    })
    const [code, signal] = await once(child, 'close')
    return { log: log.trim(), exitCode: code ?? 128 + constants.signals[signal as NodeJS.Signals] }
  }

  test.each(
    sampleRows(
      [
        'seed a --no-cache',
        '--no-cache --tsconfig tsconfig.json -r ./a.js --import ./c.mjs seed.ts',
        'load-seed.js',
        'task',
        'typed/main.ts',
        'seed.js',
        'b',
        'b.js',
        'typed/module.mts',
      ],
      3,
    ),
  )('tsx %s', async (line) => {
    const tsx = createRequire(import.meta.url).resolve('tsx/cli')
    const expected = await runOnHost([process.execPath, tsx, ...line.split(' ')], 'dash')
    const cluster = startPod({ command: ['sh', '-c', `exec tsx ${line} 2>/dev/null`] })
    expect(waitForExit(cluster)).toEqual(expected)
    expect(listAssumptions(cluster)).not.toContain('skipped-command')
  })

  test.for([
    ['dash', 'npm start'],
    ['dash', 'npm run direct'],
    ['ash', 'npm start'],
    ['dash', 'npm run job x -- --y'],
    ['dash', 'npx -y --offline schema "a b" -y -- c'],
    ['dash', `npx -c 'schema $npm_lifecycle_event; node src/server.js'`],
    ['dash', `env NODE_OPTIONS='--import=./c.mjs -r "./a.js"' node --require ./b.js -- tool.js -r`],
    ...soakRows<readonly [string, string]>(
      ['dash', 'npm run job --ignore-scripts'],
      ['dash', 'npm run missing'],
      ['dash', 'npm run setup'],
      ['dash', 'npm exec --offline schema a -y -- --b'],
      ['dash', 'npm run --if-present missing'],
    ),
  ])('%s: %s', async ([shell, line], context) => {
    // Debian keeps its dash from being replaced by the last command, unlike other builds.
    const isInstalled = spawnSync('dash', ['-c', 'test -e /etc/debian_version && busybox true']).status === 0
    skipUnlessInstalled(context, "Debian's dash or busybox", isInstalled)
    const command = ['sh', '-c', `exec ${line} 2>/dev/null`]
    const expected = await runOnHost(command, shell === 'ash' ? join(folder, 'ash') : 'dash')
    // Under an init program the command is not PID 1, as it is not on the host.
    expect(stopPod(startPod({ image: `with-${shell}`, command: ['tini', ...command] }))).toEqual(expected)
  })
})
