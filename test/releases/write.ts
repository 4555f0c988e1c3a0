/**
 * Has a release write the files that users keep, and stores them for `stored-files.test.ts`. It needs kubectl.
 *
 * Usage: node test/releases/write.ts BUILT_CHECKOUT NAME
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { gzipSync } from 'node:zlib'

const [checkout, name] = process.argv.slice(2)
if (checkout === undefined || name === undefined)
  throw new Error('Usage: node test/releases/write.ts BUILT_CHECKOUT NAME')
const release = resolve(checkout)
const executable = join(release, 'cli/orrery.js')
const target = join(import.meta.dirname, 'files', name)
if (process.platform === 'win32') throw new Error('This script needs POSIX signals.')
// This throws if the folder exists, because the files of a release never change.
fs.mkdirSync(target)

const project = fs.mkdtempSync(join(tmpdir(), 'orrery-release-'))
fs.cpSync(join(import.meta.dirname, 'project'), project, { recursive: true })
fs.mkdirSync(join(project, 'node_modules'))
fs.symlinkSync(release, join(project, 'node_modules/kube-orrery'))
fs.symlinkSync(join(release, 'node_modules/xstate'), join(project, 'node_modules/xstate'))
fs.writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
process.chdir(project)
process.env.ORRERY_WORKERS = '0'
process.env.KUBECONFIG = 'orrery.kubeconfig'

function orrery(exitCode: number, line: string): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, [executable, ...line.split(' ')], { encoding: 'utf8' })
  if (status !== exitCode) throw new Error(`orrery ${line} exited with ${status}:\n${stdout}${stderr}`)
  return stdout
}

function record(file: string, line: string): void {
  fs.rmSync('orrery-results', { recursive: true, force: true })
  orrery(1, line)
  const recording = fs
    .readdirSync('orrery-results')
    .sort()
    .find((each) => each.endsWith('.json'))
  if (recording === undefined) throw new Error(`orrery ${line} saved no recording`)
  fs.writeFileSync(join(target, file), fs.readFileSync(join('orrery-results', recording)))
}

record('without-nodes.json', 'run without-nodes.ts')
record('with-nodes.json', 'run with-nodes.ts')
record('with-faults.json', 'run with-faults.ts')
record('searched.json', 'test searched.ts --systematic --depth 1')
record('model.json', 'test model.ts --faults none')
record('manifests.json', 'run unschedulable.yaml --nodes 1 --for 30s')
record('check.json', 'check undrainable.yaml --nodes 2 --experiment drain --timeout 30s --no-verify')
const token = /"token": "([^"]+)"/.exec(orrery(1, 'run without-nodes.ts --json'))?.[1]
if (token === undefined) throw new Error('orrery run --json printed no token')
fs.writeFileSync(join(target, 'token.txt'), token)

const server = spawn(process.execPath, [executable, ...'serve --port 0 --nodes 1 --record serve.json'.split(' ')])
await once(server.stdout, 'data')
try {
  for (const line of [
    'create configmap settings --from-literal=colour=red',
    'patch configmap settings --patch {"data":{"colour":"blue"}}',
    'create deployment web --image=nginx',
    'rollout status deployment/web',
  ])
    execFileSync('kubectl', ['--cache-dir=cache', ...line.split(' ')])
} finally {
  server.kill('SIGINT')
}
await once(server, 'exit')
fs.writeFileSync(join(target, 'serve.json'), fs.readFileSync('serve.json'))

execFileSync(process.execPath, ['fill-data-directory.ts'])
fs.mkdirSync(join(target, 'data'))
for (const file of fs.readdirSync('data').filter((each) => !each.endsWith('-lock') && !each.startsWith('.')))
  fs.writeFileSync(join(target, 'data', `${file}.gz`), gzipSync(fs.readFileSync(join('data', file))))

// The first releases had no baseline, so these files have a folder of their own.
process.env.ORRERY_UPDATE = '1'
orrery(0, 'check --config baseline-config.yaml')
delete process.env.ORRERY_UPDATE
fs.copyFileSync('baseline-config.baseline.yaml', join(import.meta.dirname, 'baselines', `${name}.yaml`))

// The class runs in the playground's worker, and the page stores the script that it returns.
const { Playground }: typeof import('#cli/inspector/playground') = await import(
  pathToFileURL(join(release, 'cli/inspector/playground.ts')).href
)
const playground = new Playground({ lessons: [], build: name, options: { nodes: 3 } })
const { entries } = JSON.parse(fs.readFileSync(join(import.meta.dirname, 'scripts/format-1.json'), 'utf8'))
for (const entry of entries) playground.execute(entry.type === 'run' ? { type: 'advance', ms: entry.ms } : entry)
fs.writeFileSync(join(import.meta.dirname, 'scripts', `${name}.json`), `${playground.takeUpdate().session?.stored}`)

// Users write the last two files themselves, so the release only has to accept them.
orrery(0, 'test searched.ts --systematic --depth 1 --accepted accepted.yaml')
fs.copyFileSync('accepted.yaml', join(target, 'accepted.yaml'))
orrery(0, 'check database.yaml --config config.yaml')
fs.copyFileSync('config.yaml', join(target, 'orrery.config.yaml'))
fs.rmSync(project, { recursive: true })
