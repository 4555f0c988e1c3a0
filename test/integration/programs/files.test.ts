/** What a program finds of its package and its dependencies, and what it keeps on a volume. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { loadProgram } from '#cli/programs/load-program'
import { emptyFileSystem } from '#machines/container/files'
import { openProgramFiles } from '#machines/container/node-process/files'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { skipOnWindows } from '#test/support/prerequisites'
import { DrivenProgram, loadSource } from '#test/support/program-instance'

/** A text that starts with `-> ` is the target of a link. */
function writeTree(files: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-files-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name)
    mkdirSync(dirname(path), { recursive: true })
    if (text.startsWith('-> ')) skipOnWindows('unprivileged symbolic links')
    if (text.startsWith('-> ')) symlinkSync(join(folder, text.slice(3)), path)
    else writeFileSync(path, text)
  }
  return folder
}

const run = async (entry: string) => new DrivenProgram(await loadProgram(entry)).start({ cwd: '/app' }).run()

const ATTEMPT = `const fs = require('fs')
  const attempt = (call) => { try { return call() ?? 'ok' } catch ({ code }) { return code } }`

const WORKSPACE = {
  'apps/api/package.json': '{ "type": "module", "imports": { "#probe": "./probe.cjs" } }',
  'apps/api/main.js': `import hoisted from 'hoisted'
    import version from 'version'
    import stored from 'stored'
    import lib from '@shop/lib'
    import near from '../../shared/near.js'
    console.log(version, hoisted.version, stored, lib.hoisted === hoisted, lib.version, near)
    await import('#probe')`,
  'apps/api/probe.cjs': `${ATTEMPT}
    console.log(['peer', 'absent', 'broken', '../../shared/near'].map((name) => attempt(() => require(name))).join())
    console.error(__filename, ...['hoisted', 'stored', '@shop/lib'].map((name) => require.resolve(name)))
    console.error(require('module').globalPaths.join(), fs.statSync(__filename).mtimeMs)
    console.error(JSON.stringify([fs.statSync(__filename), new Error().stack, Object.keys(require.cache)]))`,
  'apps/api/node_modules/version/index.js': 'module.exports = 2',
  'apps/api/node_modules/stored': '-> node_modules/.pnpm/stored@1/node_modules/stored',
  'node_modules/.pnpm/stored@1/node_modules/stored/index.js': "module.exports = require('peer')",
  'node_modules/.pnpm/stored@1/node_modules/peer': '-> node_modules/.pnpm/peer@1/node_modules/peer',
  'node_modules/.pnpm/peer@1/node_modules/peer/index.js': "module.exports = 'peer'",
  'node_modules/version/index.js': 'module.exports = 1',
  'node_modules/broken/package.json': '{',
  'node_modules/hoisted/package.json': '{ "main": "lib" }',
  'node_modules/hoisted/lib/index.js': "exports.version = require('version')",
  'node_modules/@shop/lib': '-> packages/lib',
  'packages/lib/package.json': '{ "exports": { ".": "./lib.js" } }',
  'packages/lib/lib.js': "module.exports = { hoisted: require('hoisted'), version: require('version') }",
  'shared/near.js': "module.exports = 'near' + require('version')",
}

test('modules of a workspace resolve as under Node, to paths that are the same in any folder', async () => {
  const entry = join(writeTree(WORKSPACE), 'apps/api/main.js')
  const expected = execFileSync(process.execPath, [entry], { encoding: 'utf8', stdio: 'pipe' })
  const { log, effects } = await run(entry)
  expect(log.slice(0, 4)).toEqual([
    ...expected.trimEnd().split('\n'),
    '/app/probe.cjs /app/node_modules/hoisted/lib/index.js /app/node_modules/stored/index.js /app-linked-1/lib.js',
    '/usr/local/lib/node 0',
  ])
  expect(effects.filter(({ type }) => type === 'unsupported')).toEqual([])
  expect((await run(join(writeTree(WORKSPACE), 'apps/api/main.js'))).effects).toEqual(effects)
})

test('hidden files and links out of the package are withheld, and the user is told', async () => {
  const folder = writeTree({
    'app/package.json': '{}',
    'app/.output/main.cjs': `${ATTEMPT}
      const read = (path) => attempt(() => fs.readFileSync(path, 'utf8'))
      console.log(['.env', '.git/HEAD', 'to-env', 'outside', 'node_modules/lib/.env', '../secret', '.absent'].map(read).join())
      console.log(['inside', 'node_modules/dep/.data'].map(read).join(), fs.readdirSync('.').join())`,
    'app/.env': 'secret',
    'app/.git/HEAD': 'secret',
    'app/to-env': '-> app/.env',
    'app/outside': '-> secret',
    'app/inside': '-> app/package.json',
    'app/node_modules/dep/.data': 'data',
    'app/node_modules/lib': '-> lib',
    'lib/.env': 'secret',
    secret: 'secret',
  })
  const program = await run(join(folder, 'app/.output/main.cjs'))
  expect(program.log).toEqual([
    Array(7).fill('ENOENT').join(),
    '{},data .output,inside,node_modules,package.json,to-env',
  ])
  const paths = program.listEffects('warning').map(({ text }) => /\/app\S+/.exec(text)?.[0])
  expect([...new Set(paths)]).toEqual(['/app/.env', '/app/.git', '/app/outside', '/app-linked-1/.env'])
  expect(program.listEffects('unsupported')).toEqual([])
})

test('hidden build output is readable, but no way leads to a secret', async () => {
  const built = ['.next/BUILD_ID', '.output/a/.manifest', 'dist/.id', 'node_modules/.prisma/client/a']
  const names = ['.env', '.env.local', '.npmrc', '.git/HEAD', '.ssh/id', '.aws/sso/a.json', '.kube/config']
  const places = ['', '.next/standalone/', 'dist/', 'node_modules/', 'node_modules/dep/', '../']
  const variants = ['build/.prod.env', 'dist/.env~', '.next/.npmrc.bak', 'dist/.dev.vars.staging']
  const secrets = [...variants, ...places.flatMap((place) => names.map((name) => place + name)), '.unknown-tool/token']
  const linked = ['.next/env', '.nuxt/HEAD', 'node_modules/keys/id', 'node_modules/@keys/id', '../cloud/sso/a.json']
  const folder = writeTree({
    ...Object.fromEntries([...built, ...secrets].map((path) => [`app/${path}`, '1'])),
    'app/package.json': '{}',
    'app/.next/env': '-> app/.env',
    'app/.nuxt': '-> app/.git',
    'app/node_modules/keys': '-> .ssh',
    'app/node_modules/@keys': '-> .ssh',
    cloud: '-> .aws',
    'app/main.cjs': `const ways = [require('fs').readFileSync, require, (path) => import(path)]
      for (const path of ${JSON.stringify([...built, ...linked, ...secrets])})
        Promise.any(ways.map(async (read) => read('./' + path))).then(() => console.log(path), () => {})`,
  })
  expect((await run(join(folder, 'app/main.cjs'))).log).toEqual(built)
})

test('loading modules does not ask the simulation about each file', async () => {
  const program = new DrivenProgram(await loadSource({ 'main.cjs': "require('a')", 'node_modules/a/index.js': '' }))
  const paths: string[] = []
  const { stat } = program.files
  program.files.stat = (path) => {
    paths.push(path)
    return stat(path)
  }
  expect(program.start().exit?.code).toBe(0)
  expect(paths).toEqual(['/', '/app'])
})

function startPod(cluster: Cluster, script: string, fields?: object): void {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }]
  const containers = [{ name: 'main', image: 'app', command: ['sh', '-c', script], volumeMounts, ...fields }]
  const spec = { restartPolicy: 'OnFailure', containers, volumes: [{ name: 'data', emptyDir: {} }] }
  cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'app' }, spec }))
}

/** Runs a pod with the volume `/data` to its end, and returns its log. */
function runPod(cluster: Cluster, script: string, fields?: object): string[] {
  startPod(cluster, script, fields)
  cluster.runUntil(() => cluster.pod('app').object?.status?.phase === 'Succeeded')
  return cluster.logs('app').trimEnd().split('\n')
}

const createClusterWith = async (source: string, others: Record<string, string> = {}) =>
  createCluster({
    nodes: 1,
    images: [{ image: 'app', program: await loadSource({ 'main.cjs': `${ATTEMPT}\n${source}`, ...others }) }],
  })

test("a database's files survive a restart on a volume", async () => {
  const cluster = await createClusterWith(`
    const page = (n) => Buffer.alloc(8192, Buffer.of(0, n, 255))
    if (fs.existsSync('/data/wal')) {
      const wal = fs.readFileSync('/data/wal')
      console.log(fs.readdirSync('/data').length, wal.length, wal.subarray(200 * 8192, 201 * 8192).equals(page(200)))
      process.exit()
    }
    for (let n = 0; n < 1000; n++) fs.writeFileSync('/data/' + n, Buffer.alloc(40960, page(n)))
    const fd = fs.openSync('/data/wal', 'w')
    for (let n = 0; n < 2048; n++) fs.writeSync(fd, Buffer.alloc(8192))
    let n = 0
    setInterval(() => ++n > 500 ? process.exit(1) : fs.writeSync(fd, page(n), 0, 8192, n * 8192), 10)`)
  expect(runPod(cluster, 'node main.cjs')).toEqual([`1001 ${16 * 2 ** 20} true`])
})

test('a program and a script see the text that the other writes', async () => {
  const cluster = await createClusterWith(`
    const { size, mtimeMs } = fs.statSync('/data/in')
    for (const byte of fs.readFileSync('/data/in')) fs.appendFileSync('/data/out', Buffer.of(byte))
    console.log(size, fs.existsSync('/data/late'), attempt(() => fs.renameSync('/data/in', '/tmp/in')))
    console.log(attempt(() => fs.readFileSync('/data/noise')))
    setTimeout(() => console.log(fs.existsSync('/data/late'), fs.statSync('/data/in').mtimeMs > mtimeMs), 3000)`)
  const script = `echo é > /data/in; dd if=/dev/urandom of=/data/noise count=1 2>/dev/null
    node main.cjs & sleep 2; touch /data/late; echo è > /data/in; wait; cat /data/out`
  expect(runPod(cluster, script)).toEqual(['3 false EXDEV', 'ERR_NOT_SIMULATED', 'true true', 'é'])
})

test('a subPath mount keeps the file that a program replaces', async () => {
  const cluster = await createClusterWith(`
    fs.writeFileSync('/data/f', 'old')
    fs.writeFileSync('/data/t', 'new')
    fs.renameSync('/data/t', '/data/f')
    console.log(fs.readFileSync('/data/f', 'utf8'), fs.readFileSync('/f', 'utf8'))`)
  cluster.apply(`{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {restartPolicy: Never, volumes: [{name: v}],
    initContainers: [{name: i, image: busybox, command: [touch, /data/f], volumeMounts: [{name: v, mountPath: /data}]}],
    containers: [{name: c, image: app, volumeMounts: [{name: v, mountPath: /data}, {name: v, mountPath: /f, subPath: f}]}]}}`)
  cluster.run('20s')
  expect(cluster.logs('a')).toBe('new old\n')
  expect(cluster.assumptions.map(({ feature }) => feature)).not.toContain('nested-path')
})

test('a volume hides files of the package, and a read-only root refuses writes', async () => {
  const source = `console.log(fs.readdirSync('/app/views').length, ...[
    () => fs.openSync(__filename, 'r+'),
    () => fs.unlinkSync(__filename),
    () => fs.accessSync('/tmp', fs.constants.W_OK),
    () => fs.rmdirSync('/app/views'),
    () => fs.writeFileSync('/app/views/b', ''),
  ].map(attempt))`
  const log = runPod(await createClusterWith(source, { 'views/a': '' }), 'node main.cjs', {
    volumeMounts: [{ name: 'data', mountPath: '/app/views' }],
    securityContext: { readOnlyRootFilesystem: true },
  })
  expect(log).toEqual(['0 EROFS EROFS EROFS EBUSY ok'])
})

test('a script does not take binary data for an empty file', async () => {
  const base = await createClusterWith("fs.writeFileSync('/data/f', Buffer.of(0, 255))")
  for (const script of [
    'node main.cjs; tar cf - /data/f',
    'node main.cjs; . /data/f',
    'tail -F /data/f & node main.cjs; wait',
  ]) {
    const cluster = base.fork()
    startPod(cluster, script)
    cluster.run('15s')
    expect(cluster.assumptions.map(({ detail }) => detail)).toContain('reading the binary file /data/f')
  }
})

test('a program can change, move and remove the files of its package, wherever that is', async () => {
  const source = `${ATTEMPT}
    fs.appendFileSync('views/a', '2')
    fs.unlinkSync('views/b')
    fs.renameSync('views', 'moved')
    console.log(__dirname, fs.readdirSync('/srv').join(), fs.existsSync('views'), fs.readdirSync('moved').join())
    console.log(fs.readFileSync('moved/a', 'utf8'), fs.readFileSync('moved/c', 'utf8'), fs.readFileSync(0, 'utf8'))
    const writeAt = (position) => attempt(() => fs.writeSync(fs.openSync('large', 'w'), 'x', position))
    console.log(writeAt(2 ** 28 - 1), writeAt(2 ** 28))`
  const program = await loadSource({ 'main.cjs': source, 'views/a': '1', 'views/b': '', 'views/c': '3' })
  const { log } = new DrivenProgram(program).start({ cwd: '/srv/api', packageFolder: '/srv/api', stdin: 'input' })
  expect(log).toEqual(['/srv/api api false a,c', '12 3 input', '1 ERR_NOT_SIMULATED'])
})

test('the hash by which a rebuild is checked covers the bytes of every write', () => {
  const hashWrites = (...values: number[]): number => {
    const { files, getWritesHash } = openProgramFiles(emptyFileSystem)
    files.change('/a', { type: 'create', kind: 'file', mode: 0o644 }, 0)
    for (const value of values) files.change('/a', { type: 'write', position: 0, bytes: Uint8Array.of(0, value) }, 0)
    return getWritesHash()
  }
  expect(hashWrites(1, 3)).toBe(hashWrites(1, 3))
  expect(hashWrites(1, 3)).not.toBe(hashWrites(2, 3))
})
