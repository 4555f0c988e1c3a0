/** The rows that run vitest against the built package, in a project that `orrery init` has made. */
import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'

const PROJECT = 'scenario-tests'
const PRINT_USAGE =
  "data:text/javascript,process.on('exit', () => console.error(JSON.stringify(process.resourceUsage())))"

const createTestFile = (tests: number): string => `
import { scenarioTest } from 'kube-orrery/vitest'

for (let i = 0; i < ${tests}; i++)
  scenarioTest('web starts ' + i, { nodes: 3 }, ({ apply, eventually }) => {
    const labels = { app: 'web' }
    const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'nginx:1.' + i }] } }
    const spec = { replicas: 1 + (i % 3), selector: { matchLabels: labels }, template }
    apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec })
    eventually('web is available', (c) => c.deployment('web').available)
  })
`

const expectRollout = "eventually('it is rolled out', (c) => c.deployment(app, inShop).rolledOut)"
const keepAvailable = "always('it is available', (c) => c.deployment(app, inShop).availableReplicas >= 1)"

/** Ordinary tests of the example shop, by subject. Each is one file, and runs for two of its applications. */
const SHOP_TESTS = {
  start: 'expect(cluster.deployment(app, inShop).availableReplicas).toBe(3)',
  request: "expect(cluster.request('http://' + app + '.shop').status).toBe(200)",
  scale: `kubectl.scale(target, 5, inShop); ${expectRollout}`,
  release: `${keepAvailable}; kubectl.setImage(target, { [container]: app + ':2' }, inShop); ${expectRollout}`,
  restart: `${keepAvailable}; kubectl.rolloutRestart(target, inShop); ${expectRollout}`,
  deletion: `kubectl.delete('pod/' + cluster.deployment(app, inShop).pods[0].name, inShop); ${expectRollout}`,
  drain: `${keepAvailable}; kubectl.drain(node); ${expectRollout}`,
  power: `faults.powerOff(node); run('2m'); faults.powerOn(node); ${expectRollout}`,
  stop: "kubectl.scale(target, 0, inShop); eventually('no pod is left', (c) => c.deployment(app, inShop).pods.length === 0)",
  traffic:
    "const requests = cluster.traffic('http://' + app + '.shop'); kubectl.scale(target, 4, inShop); run('30s'); expect(requests.failed).toBe(0)",
}

const createShopTestFile = (manifests: string, body: string): string => `
import { loadManifests } from 'kube-orrery/node'
import { scenarioTest } from 'kube-orrery/vitest'
import { expect } from 'vitest'

const shop = await loadManifests('${manifests}')
const inShop = { namespace: 'shop' }

for (const [app, container, node] of [['api', 'api', 'node-1'], ['web', 'nginx', 'node-2']])
  scenarioTest(app, { nodes: 3 }, ({ cluster, apply, waitForReady, kubectl, faults, run, always, eventually }) => {
    const target = 'deployment/' + app
    apply(shop)
    waitForReady()
    ${body}
  })
`

export const createShopTestFiles = (manifests: string): string[] =>
  Object.values(SHOP_TESTS).map((body) => createShopTestFile(manifests, body))

/** The CPU time is that of all threads. */
type Usage = [cpuMs: number, peakMb: number]

export const measureScenarioTests = (tests: number): Usage => measureVitest([createTestFile(tests)])

/** To tell a leak from garbage, limit the heap with `NODE_OPTIONS=--max-old-space-size=128`. */
export const measureSmallFiles = (files: number): Usage => measureVitest(Array(files).fill(createTestFile(1)))

export const measureShopSuite = (...flags: string[]): Usage =>
  measureVitest(createShopTestFiles('../docs/examples/shop'), flags)

export const measureStarter = (): Usage => measureProject(['web.test', 'upgrade.test'], () => undefined)

/** The strategy `Recreate` breaks the starter's promise that two replicas stay available during a rollout. */
export function measureFailingStarter(): Usage {
  const manifest = join(PROJECT, 'k8s/web.yaml')
  return measureProject(['web.test'], () => appendFileSync(manifest, '  strategy: { type: Recreate }\n'), 1)
}

function measureVitest(testFiles: readonly string[], flags: readonly string[] = []): Usage {
  return measureProject(['measured-', ...flags], () => {
    for (const [i, text] of testFiles.entries()) writeFileSync(join(PROJECT, `measured-${i}.test.js`), text)
  })
}

/** Creates a project that finds its other packages in the checkout. Disposing of the result removes the project. */
export function createProject(): Disposable & { readonly folder: string } {
  const folder = resolve(PROJECT)
  const installed = join(folder, 'node_modules/kube-orrery')
  mkdirSync(installed, { recursive: true })
  for (const path of ['package.json', 'dist']) cpSync(path, join(installed, path), { recursive: true })
  writeFileSync(join(folder, 'package.json'), '{ "type": "module", "devDependencies": { "kube-orrery": "*" } }')
  execFileSync(process.execPath, ['cli/orrery.js', 'init', PROJECT])
  return { folder, [Symbol.dispose]: () => rmSync(folder, { recursive: true }) }
}

/** Runs vitest in a new project, once `edit` has changed it. */
function measureProject(selection: readonly string[], edit: () => void, expectedStatus = 0): Usage {
  using project = createProject()
  edit()
  // The usage of a process includes that of its threads, but not that of its children.
  const vitestArgs = ['run', '--pool=threads', '--maxWorkers=1', ...selection]
  const args = ['--import', PRINT_USAGE, resolve('node_modules/vitest/vitest.mjs'), ...vitestArgs]
  // Every run is cold, and is that of a developer's machine.
  const env = { ...process.env, CI: undefined, NODE_COMPILE_CACHE: resolve(PROJECT, 'compile-cache') }
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: project.folder, env, encoding: 'utf8' })
  if (status !== expectedStatus) throw new Error(`vitest exited with ${status}:\n${stdout}${stderr}`)
  const usage = JSON.parse(stderr.trim().split('\n').at(-1) ?? '') as NodeJS.ResourceUsage
  return [(usage.userCPUTime + usage.systemCPUTime) / 1_000, usage.maxRSS / 1_024]
}
