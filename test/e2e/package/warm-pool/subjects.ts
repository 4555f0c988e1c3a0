/** The things that a user edits in watch mode. Each has a folder of its own, with a version that passes and one that fails. */
import { execFileSync } from 'node:child_process'

type Files = Readonly<Record<string, string>>

export interface Subject {
  /** The name of the folder, whose test file is `main.test.ts`. */
  readonly name: string
  readonly files?: Files
  /** The files of the passing or the failing version. */
  readonly edit: (passes: boolean, folder: string) => Files
  /** Called once, after `files` have been written. */
  readonly prepare?: (folder: string) => void
  /** Whether the passing version, or the edit itself, must end the process. */
  readonly endsProcess?: true
  /** Whether another test file in the same run would hide the failure. */
  readonly runsAlone?: true
  readonly needsHelm?: true
}

const toTest = (body: string, imports = ''): Files => ({
  'main.test.ts': `import { expect, test, vi } from 'vitest'
${imports}
const here = import.meta.dirname
test('holds', async () => {
  ${body}
})
`,
})

const CLUSTER = "import { createCluster } from 'kube-orrery'"
const LOADERS = "import { loadConfig, loadManifests, loadProgram } from 'kube-orrery/node'"
const toAnswer = (passes: boolean): number => (passes ? 1 : 2)
const toConfigMap = (name: string): string => `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name} }\n`
const toDeployment = (label: string, replicas = 1): string => `apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: ${label} } }
  template:
    metadata: { labels: { app: ${label} } }
    spec: { containers: [{ name: web, image: shop/web }] }
`
const CHART = { 'chart/Chart.yaml': 'apiVersion: v2\nname: app\nversion: 1.0.0' }
const CHECK_TEST = {
  'main.test.ts': `${LOADERS}\nimport { checkTest } from 'kube-orrery/vitest'\ncheckTest(await loadConfig(import.meta.dirname))`,
}
const CONFIG_TEST = toTest('expect((await loadConfig(here)).nodes).toBe(1)', LOADERS)

function git(folder: string, ...args: string[]): string {
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgSign=false']
  return execFileSync('git', [...identity, ...args], { cwd: folder, encoding: 'utf8', stdio: 'pipe' }).trim()
}

/** The present version merges two unrelated ones, of which `refused` has another selector. */
function createHistory(folder: string): void {
  git(folder, 'init', '--initial-branch=main')
  const commit = (file: string, ...parents: string[]): string => {
    git(folder, 'add', 'orrery.config.yaml')
    git(folder, 'update-index', '--add', '--cacheinfo', `100644,${git(folder, 'hash-object', '-w', file)},web.yaml`)
    return git(folder, 'commit-tree', git(folder, 'write-tree'), '-m', file, ...parents.flatMap((each) => ['-p', each]))
  }
  for (const name of ['accepted', 'refused']) git(folder, 'tag', name, commit(`${name}.txt`))
  git(folder, 'update-ref', 'refs/heads/main', commit('web.yaml', 'accepted', 'refused'))
}

/** The passing version leaves something behind, without which the failing version fails. */
const leaveBehind = (name: string, leave: string, use: string, imports = ''): Subject => ({
  name,
  edit: (passes) => toTest(passes ? leave : use, imports),
  endsProcess: true,
})

export const SUBJECTS: readonly Subject[] = [
  { name: 'test', edit: (passes) => toTest(`console.log(${passes})\nexpect(${passes}).toBe(true)`) },
  {
    name: 'helper',
    files: {
      ...toTest('check()', "import { check } from './check.ts'"),
      'check.ts': "export * from './inner.ts'",
    },
    edit: (passes) => ({ 'inner.ts': `export function check() {${passes ? '' : "\n\nthrow new Error('edited')"}}` }),
  },
  {
    name: 'imported-json',
    files: toTest('expect(answer).toBe(1)', "import answer from './answer.json'"),
    edit: (passes) => ({ 'answer.json': `${toAnswer(passes)}` }),
  },
  {
    name: 'mock',
    files: { 'answer.ts': 'export default 2' },
    edit: (passes) =>
      toTest(
        'expect(answer).toBe(1)',
        `import answer from './answer.ts'\n${passes ? "vi.mock('./answer.ts', () => ({ default: 1 }))" : ''}`,
      ),
  },
  {
    name: 'stubs',
    edit: (passes) =>
      toTest(
        passes
          ? "vi.useFakeTimers().stubEnv('STUB', '1').stubGlobal('stub', 1).spyOn(Math, 'random').mockReturnValue(1)"
          : 'expect(vi.isFakeTimers() || process.env.STUB || globalThis.stub || Math.random() === 1).toBeTruthy()',
      ),
  },
  {
    name: 'snapshot',
    files: toTest('expect(1).toMatchSnapshot()'),
    edit: (passes) => ({
      '__snapshots__/main.test.ts.snap': `// Vitest Snapshot v1, https://vitest.dev/guide/snapshot.html\n\nexports[\`holds 1\`] = \`${toAnswer(passes)}\`;\n`,
    }),
  },
  {
    // Both versions print an assumption, a skipped file and a notice, each of which appears only once in a run.
    name: 'manifest',
    files: {
      'main.test.ts': `import { scenarioTest } from 'kube-orrery/vitest'
import { expect } from 'vitest'
const cluster = { nodes: 1, manifests: import.meta.dirname + '/k8s' }
scenarioTest('starts', cluster, ({ waitForReady }) => waitForReady(), { warnings: { 'no-such-warning': 'off' } })
scenarioTest('has one replica', cluster, ({ waitForReady, deployment }) => {
  waitForReady()
  expect(deployment('web').replicas).toBe(1)
})`,
      'k8s/notes.yaml': 'owner: shop',
      'k8s/other.yaml': toDeployment('other')
        .replace('name: web', 'name: other')
        .replace('spec: { c', 'spec: { hostUsers: false, c'),
    },
    edit: (passes) => ({ 'k8s/web.yaml': toDeployment('web', toAnswer(passes)) }),
  },
  {
    name: 'model',
    files: {
      'main.test.ts': `import { testModel } from 'kube-orrery/vitest'
import { createMachine } from 'xstate'
import step from './step.ts'
testModel({
  machine: createMachine({ id: 'lamp', initial: 'off', states: { off: { on: { press: 'on' } }, on: {} } }),
  setup: () => ({ level: 0 }),
  events: { press: (lamp) => void (lamp.level = step) },
  states: { off: (lamp) => lamp.level === 0, on: (lamp) => lamp.level === 1 },
})`,
    },
    edit: (passes) => ({ 'step.ts': `export default ${toAnswer(passes)}` }),
  },
  {
    name: 'chart',
    needsHelm: true,
    files: {
      ...CHART,
      // Its notice must appear although the rerun reuses Helm's output.
      'chart/values.schema.json': '{ "$ref": "other.json" }',
      ...toTest(
        `const cluster = createCluster({ apiOnly: true })
        cluster.helm(['install', 'app', here + '/chart'])
        expect(cluster.exists('configmaps', 'a1')).toBe(true)`,
        CLUSTER,
      ),
    },
    edit: (passes) => ({
      'chart/templates/a.yaml': `${toConfigMap(`a${toAnswer(passes)}`)}{{ if .Capabilities.APIVersions.Has "example.com/v1" }}---\n${toConfigMap('b')}{{ end }}`,
    }),
  },
  {
    name: 'helm-version',
    needsHelm: true,
    files: toTest(
      `vi.stubEnv('PATH', here + '/bin:' + process.env.PATH)
      createCluster({ apiOnly: true }).helm(['list'])`,
      CLUSTER,
    ),
    edit: (passes) => ({ 'bin/helm': `#!/bin/sh\n${passes ? 'PATH=${PATH#*:} exec helm "$@"' : 'echo v2.17.0'}` }),
  },
  {
    name: 'program',
    files: {
      ...toTest(
        `const images = [{ image: 'app', program: await loadProgram(here + '/app/main.js') }]
        const cluster = createCluster({ nodes: 1, images })
        cluster.kubectl('run app --image=app --restart=Never')
        cluster.run('30s')
        expect(cluster.kubectl('logs app').trim()).toBe('1')`,
        `${CLUSTER}\n${LOADERS}`,
      ),
      'app/package.json': '{ "type": "module" }',
      'app/main.js': "import answer from './answer.js'\nconsole.log(String(answer))",
    },
    edit: (passes) => ({ 'app/answer.js': `export default ${toAnswer(passes)}` }),
  },
  {
    name: 'baseline',
    files: {
      ...CHECK_TEST,
      'orrery.config.yaml': 'manifests: [web.yaml]\nnodes: 1\nzones: 1\ncheck: { experiments: [deploy] }',
      'web.yaml': `${toDeployment('web')}---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 53, protocol: UDP }] }`,
    },
    edit: (passes) => ({
      'orrery.baseline.yaml': `format: 1\nexperiments: [deploy]\n${passes ? 'untested: [{ object: Service/default/web, experiments: [deploy] }]' : ''}`,
    }),
  },
  {
    name: 'base-ref',
    files: {
      ...CHECK_TEST,
      'orrery.config.yaml':
        'manifests: [web.yaml]\nnodes: 1\nzones: 1\ncheck: { experiments: [upgrade], baseRef: deployed }',
      'web.yaml': toDeployment('web'),
      'accepted.txt': toDeployment('web', 2),
      'refused.txt': toDeployment('old'),
    },
    prepare: createHistory,
    edit(passes, folder) {
      git(folder, 'update-ref', 'refs/heads/deployed', passes ? 'accepted' : 'refused')
      return {}
    },
  },
  {
    name: 'yaml-config',
    files: CONFIG_TEST,
    edit: (passes) => ({ 'orrery.config.yaml': `nodes: ${toAnswer(passes)}` }),
  },
  {
    name: 'import-of-matchers',
    runsAlone: true,
    edit: (passes) =>
      toTest("expect(expect(1).toHaveEvent).toBeTypeOf('function')", passes ? "import 'kube-orrery/vitest'" : ''),
  },
  {
    name: 'ts-config',
    files: CONFIG_TEST,
    edit: (passes) => ({ 'orrery.config.ts': `export default { nodes: ${toAnswer(passes)} as number }` }),
    endsProcess: true,
  },
  {
    name: 'package',
    files: {
      ...toTest('expect(answer).toBe(1)', "import answer from 'answer'"),
      'node_modules/answer/package.json': '{ "name": "answer", "type": "module", "exports": "./index.js" }',
    },
    edit: (passes) => ({ 'node_modules/answer/index.js': `export default ${toAnswer(passes)}` }),
    endsProcess: true,
  },
  {
    name: 'lock-file',
    files: {
      ...toTest('expect(answer).toBe(1)', "import answer from 'data'"),
      'node_modules/data/package.json': '{ "name": "data", "type": "module", "exports": "./index.js" }',
      'node_modules/data/index.js':
        "import { readFileSync } from 'node:fs'\nexport default Number(readFileSync(import.meta.dirname + '/answer'))",
    },
    edit: (passes) => ({ 'node_modules/data/answer': `${toAnswer(passes)}`, '../package-lock.json': `[${passes}]` }),
    endsProcess: true,
  },
  {
    name: 'required-json',
    files: toTest(
      "expect(createRequire(import.meta.url)('./answer.json')).toBe(1)",
      "import { createRequire } from 'node:module'",
    ),
    edit: (passes) => ({ 'answer.json': `${toAnswer(passes)}` }),
    endsProcess: true,
  },
  leaveBehind('global', 'globalThis.answer = 1', 'expect(globalThis.answer).toBe(1)'),
  leaveBehind('prototype', 'Set.prototype.answer = 1', 'expect(new Set().answer).toBe(1)'),
  leaveBehind('built-in', "os.hostname = () => '?'", "expect(os.hostname()).toBe('?')", "import os from 'node:os'"),
  leaveBehind('variable', "process.env.ANSWER = '1'", "expect(process.env.ANSWER).toBe('1')"),
  leaveBehind('listener', "process.on('answer', () => {})", "expect(process.emit('answer')).toBe(true)"),
  leaveBehind('matcher', 'expect.extend({ toAnswer: () => ({ pass: true }) })', 'expect(1).toAnswer()'),
  leaveBehind('equality-tester', 'expect.addEqualityTesters([(a) => a === 7 || undefined])', 'expect(7).toEqual(8)'),
  leaveBehind(
    'serializer',
    "expect.addSnapshotSerializer({ test: (value) => value === 7, print: () => 'seven' })",
    'expect(7).toMatchInlineSnapshot(`seven`)',
  ),
  leaveBehind('argument', "process.argv.push('--fast')", "expect(process.argv).toContain('--fast')"),
  leaveBehind('terminal', 'process.stdin.isTTY = true', 'expect(process.stdin.isTTY).toBe(true)'),
  leaveBehind(
    'server',
    `fs.rmSync(here + '/socket', { force: true })
    await once(net.createServer((socket) => socket.end()).listen(here + '/socket').unref(), 'listening')`,
    "expect(await once(net.connect(here + '/socket'), 'connect').then(() => true, () => false)).toBe(true)",
    "import { once } from 'node:events'\nimport fs from 'node:fs'\nimport net from 'node:net'",
  ),
  ...['', '.unref()'].map((call) =>
    leaveBehind(
      call === '' ? 'timer' : 'unreferenced-timer',
      `setInterval(() => process.emit('tick'), 5)${call}`,
      `const listener = vi.fn()
      process.on('tick', listener)
      await new Promise((resolve) => setTimeout(resolve, 50))
      process.off('tick', listener)
      expect(listener.mock.calls.length > 0).toBe(true)`,
    ),
  ),
]
