import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { whyCommand } from '#cli/commands/why'
import { builtInMachines as machines } from '#machines/catalogue'
import { listInstances, WORK_QUEUE } from '#runtime/cluster/statecharts/generic-machines'
import { drawStatechart } from '#runtime/public-api/diagrams'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const directory = createTempDirectory()
const MANIFEST = 'docs/examples/pod/web.yaml'
const draw = (line: string) => runCliCommand(drawCommand(), ...line.split(' ').filter(Boolean))

test.each([
  ['unit', /^<svg/],
  ['kubelet', /data-machine="pod-worker".*>one for each pod</s],
  ['deployment-controller', />Scale up new</],
  ['deployment-controller --format mermaid', /Scale up new/],
  ['deployment --statechart --format mermaid', /rolling »/],
  ['deployment-controller --statechart --format json', /^{\s+"id": "deployment-controller",/],
  ['job-controller/cp-1 --statechart --format json', /^{\s+"id": "job-controller",/],
  ['hpa-controller --statechart --format json', /^{\s+"id": "horizontal-pod-autoscaler-controller",/],
  ['deployment-controller --format json', /^{\s+"id": "deployment",/],
  ['ttl-controller --format html', />Annotate the Node<.*>deciding</s],
  ['work-queue', />Run the queue</],
  ['work-queue --statechart --format dot', /^digraph "work-queue".*waitingForCaches/s],
  ['KCM --slide', /width="1280".*>Workloads</s],
  ['crio --format json', /"name": "cri-o"/],
  ['kubelet --statechart --format json', /"id": "kubelet"/],
  ['ccm --statechart --format json', /"id": "leading-process"/],
  ['docker --depth 1 --format dot', /^digraph "containerd"/],
  ['kube-proxy --format html', /href="#netfilter".*<section id="netfilter">.*data-state=/s],
  ['unit --format plantuml', /^@startuml/],
  ['test/integration/diagrams/player.ts --format html --depth 1', /href="#view-on".*id="view-on".*<h2>Transitions/s],
  [`deployment --overlay ${MANIFEST}`, /active" data-state="idle".*class="taken"/s],
  [`deployment-controller/cp-1 --overlay ${MANIFEST}`, /class="taken"/],
  [`${MANIFEST} --object deploy/web --format mermaid`, /^sequenceDiagram.*bind web-A1 to node-/s],
  [`${MANIFEST} --lifecycle po --format dot`, /replicaset-controller ×\d.*kube-scheduler ×\d \(\d+ms in /s],
  ['--architecture', /Control plane.*Node: node-1.*>Pods<.*>CRI</s],
])('draw %s', async (line, expected) => {
  expect(await draw(line)).toMatchObject({ code: 0, out: expect.stringMatching(expected) })
})

test.each([
  'ingress-controller',
  'node-controller',
  'Deployment',
  'hpa',
  'pod',
  'pod-worker',
  'statefulSetMachine',
  'work-queue',
  'coredns',
  'kcm',
  'kubelet/node-1',
  'apiserver/cp-1',
  'controller-manager',
  'job-controller/cp-1',
])('the name %s leads to the same picture in the library', async (name) => {
  const { out } = await draw(`${name} --format mermaid`)
  expect(out.trim()).toBe((await drawStatechart(name, { format: 'mermaid' })).trim())
})

test.each([
  ['', 'name one machine'],
  [`${MANIFEST} --lifecycle pdos`, 'did you mean pods?'],
  ['etcd --focus roles', 'did you mean serving.role?'],
  ['etcd --slide --format json', '--slide does not apply to the format json'],
  ['kubelet --messages', 'applies to a sequence diagram, not to a component'],
  ['kubelet --statechart --timeline', 'are different views'],
  [`kubelet/node-9 --overlay ${MANIFEST}`, 'kubelet/node-9'],
  [`kubelet/node-1 --overlay ${MANIFEST} --actors kubelet`, 'both choose which instances'],
  ['dokcer', 'did you mean docker'],
  ['etcd --nodes 2', '--nodes applies to a run, not to a machine'],
  [`${MANIFEST} --timeline --sequence`, '--sequence and --timeline are different views'],
  [`${MANIFEST} --timeline --messages`, '--messages applies to a sequence diagram, not to a timeline'],
  [`${MANIFEST} --object deploy/web --pods-in default`, '--pods-in applies to a timeline, not to a sequence diagram'],
  [`${MANIFEST} --slide`, '--slide does not apply to an application'],
  [`${MANIFEST} --depth 2`, 'is not a machine; draw it with --application'],
  [`${MANIFEST} --application --since 1s`, '--since does not apply to an application'],
  ['--application', 'name the manifests to draw'],
  ['docs', 'To draw the manifests in that folder, write docs/'],
  ['--architecture --since 20s --until 10s', '--since must not be later than --until'],
  ...['dot', 'plantuml'].map((format): [string, string] => [
    `--architecture --format ${format}`,
    `cannot be drawn as ${format}`,
  ]),
  ['unit --out unit.gif', 'cannot draw a .gif file'],
  ['unit --format png', 'a PNG needs --out'],
  ['etcd --since 1s', '--since applies to a run, not to a machine'],
  [`${MANIFEST} --timeline --format dot --nodes 1`, 'a timeline cannot be drawn as dot; use svg, json, png'],
  ['test/integration/diagrams/player.ts#other', 'player.ts#playerMachine'],
  [`${MANIFEST} --object deploy/other`, 'it has for example deployment/web'],
])('draw %s is invalid input', async (line, message) => {
  expect(await draw(line)).toMatchObject({ code: 2, err: expect.stringContaining(message) })
})

test('--out chooses the format by extension, and --all fills a folder', async () => {
  await runCliCommand(drawCommand(), 'unit', '--out', join(directory, 'unit.dot'))
  expect(readFileSync(join(directory, 'unit.dot'), 'utf8')).toMatch(/^digraph/)
  await runCliCommand(drawCommand(), 'unit', '--out', join(directory, 'unit.png'))
  expect(readFileSync(join(directory, 'unit.png')).toString('latin1', 1, 4)).toBe('PNG')
  expect(await runCliCommand(drawCommand(), 'unit', '--out', join(directory, 'unit.png'))).toMatchObject({ code: 0 })
  await runCliCommand(drawCommand(), '--all', '--format', 'json', '--out', join(directory, 'all'))
  const files = readdirSync(join(directory, 'all'))
  expect(files).toHaveLength(machines.length - listInstances(WORK_QUEUE).length + 1)
  expect(files).toContain('work-queue.json')
})

test('a note whose target matches nothing gives a warning', async () => {
  const file = join(directory, 'notes.mjs')
  writeFileSync(
    file,
    `import { scenario } from 'kube-orrery'
    export default scenario('notes', { nodes: 1 }, ({ note, kubectl }) => {
      note('A typo.', { change: 'cordonned' })
      kubectl.cordon('node-1')
    })`,
  )
  const err = 'Nothing after the note "A typo." matches {"change":"cordonned"}.\n'
  expect(await draw(`${file} --sequence`)).toMatchObject({ code: 0, err })
})

test('a diagram of changes says how to draw the messages of spawned actors', async () => {
  const file = join(directory, 'actors.mjs')
  writeFileSync(
    file,
    `import { scenario } from 'kube-orrery'
    import { createMachine, sendTo } from 'xstate'
    export default scenario('ping', { nodes: 1 }, ({ cluster, run }) => {
      const server = cluster.spawn(createMachine({ id: 'server', on: { ping: {} } }))
      const entry = sendTo(({ context }) => context.server, { type: 'ping' })
      cluster.spawn(createMachine({ id: 'caller', context: ({ input }) => input, entry }), { input: { server } })
      run('1s')
    })`,
  )
  const flags = '--messages --actors caller,server'
  expect((await draw(`${file} --sequence`)).err).toContain(flags)
  expect(await draw(`${file} ${flags}`)).toMatchObject({ code: 0, out: expect.stringContaining('>ping<') })
})

test('a small machine is drawn whole, and a collapsed picture says how to expand it', async () => {
  const file = join(directory, 'nested.json')
  const group = { initial: 'x', states: { x: { on: { next: 'y' } }, y: { on: { next: 'z' } }, z: {} } }
  writeFileSync(
    file,
    JSON.stringify({ id: 'nested', initial: 'a', states: { a: group, b: group, c: group, d: group } }),
  )
  expect(await draw(file)).toMatchObject({ out: expect.stringContaining('data-state="d.z"'), err: '' })
  expect((await draw(`${file} --depth 1`)).err).toContain('Expand all with --depth 2, or one with --focus a.')
})

test.each([
  [{ a: 401, b: 2 }, 'Expand one with --focus b, or all as text with --depth 2 --format mermaid.'],
  [{ a: 401 }, 'Expand all as text with --depth 2 --format mermaid.'],
])('with rings of %j states, a collapsed picture advises nothing that would be refused', async (sizes, advice) => {
  const file = join(directory, `rings-${Object.keys(sizes).length}.json`)
  const createRing = (length: number) => ({
    initial: 's0',
    states: Object.fromEntries(Array.from({ length }, (_, i) => [`s${i}`, { on: { next: `s${(i + 1) % length}` } }])),
  })
  const states = Object.fromEntries(Object.entries(sizes).map(([name, size]) => [name, createRing(size)]))
  writeFileSync(file, JSON.stringify({ id: 'rings', initial: 'a', states }))
  expect((await draw(`${file} --depth 1`)).err).toContain(advice)
})

test('the slide of a pod shows its phases, and says how to draw those of a run', async () => {
  const { out, err } = await draw('pod --slide --format mermaid')
  expect(out).toMatch(/Pending.*Running.*Succeeded.*Failed/s)
  expect(err).toContain('--lifecycle pods --state status.phase')
})

test('slides are written to numbered files, none of which may replace a manifest', async () => {
  const line = `${MANIFEST} --object deploy/web --slide --out`
  expect((await draw(`${line} ${join(directory, 'slide.svg')}`)).err).toContain('Wrote 2 slides')
  expect(readFileSync(join(directory, 'slide-2.svg'), 'utf8')).toContain('>2 / 2<')
  writeFileSync(join(directory, 'other-2.svg'), 'apiVersion: v1')
  expect((await draw(`${line} ${join(directory, 'other.svg')}`)).err).toContain('refusing to overwrite a manifest')
})

test.each([
  ['assert.equal(3, 5)', /"half" failed at [\d.]+s.*expected 3 to be 5.*\.mjs:\d/s, 'FAIL'],
  ['process.exit()', /"half" was inconclusive at [\d.]+s.*process.exit/s, 'INCONCLUSIVE'],
])('draw and why warn about a scenario that ends at %s', async (statement, warning, outcome) => {
  const file = join(directory, `${outcome}.mjs`)
  writeFileSync(
    file,
    `import { scenario } from 'kube-orrery'
    export default scenario('half', { nodes: 1 }, ({ kubectl, assert }) => {
      kubectl.cordon('node-1')
      ${statement}
    })`,
  )
  const warned = { code: 0, err: expect.stringMatching(warning) }
  expect(await draw(`${file} --timeline`)).toMatchObject({ ...warned, out: expect.stringContaining(`${outcome}: `) })
  expect(await runCliCommand(whyCommand(), 'node/node-1', file)).toMatchObject(warned)
})

const UNCHECKED_SCENARIO = `import { scenario } from 'kube-orrery'
  export default scenario('typo', { nodes: 1 }, (t) => {
    t.always('never true', (c) => c.get('cm', 'absent')?.immutable).stop()
    t.eventually('misspelt', (c) => c.pods({ labelSelector: 'app=wbe' }).length > 0, { within: '1s' })
  })`

test.each([
  ['a missing file', 'missing.yaml', undefined, 'missing.yaml'],
  ['an empty folder', 'empty/.keep', '', 'empty'],
  ['an invalid manifest', 'invalid.yaml', 'kind: [', 'invalid.yaml'],
  ['an invalid chart', 'chart/Chart.yaml', 'name: [', 'Chart.yaml'],
  ['a file that exits', 'exits.mjs', 'process.exit(0)', 'calls process.exit while it is loaded'],
  ['a scenario whose conditions match nothing', 'unchecked.mjs', UNCHECKED_SCENARIO, 'the run may be incomplete'],
])('draw explains %s, and does not say that nothing was checked', async (_, path, text, explanation) => {
  const [input = ''] = path.split('/')
  mkdirSync(dirname(join(directory, path)), { recursive: true })
  if (text !== undefined) writeFileSync(join(directory, path), text)
  const { out, err } = await draw(`${join(directory, input)} --timeline`)
  expect(err).toContain(explanation)
  expect(out + err).not.toMatch(/nothing was checked/i)
})

test("the statechart of a controller points to the machine that does the controller's work", async () => {
  const { err } = await draw('job-controller --statechart --format json')
  expect(err).toBe('To see what job-controller does with one object, draw job.\n')
})

test("the machine that has a kind's name points to the lifecycle of that kind", async () => {
  expect((await draw('job --format mermaid')).err).toContain('For the states of a Job itself, draw job-lifecycle.')
  expect((await draw('pod --format mermaid')).err).not.toContain('itself')
})
