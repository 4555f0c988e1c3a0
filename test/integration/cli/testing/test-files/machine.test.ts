import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { toExportName } from '#cli/dev/generate/machine-exports'
import { loadMachine } from '#cli/testing/test-files/machine'
import { builtInMachines } from '#machines/catalogue'
import { findBuiltInMachine } from '#runtime/cluster/statecharts/machine-name'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

describe('the name of a built-in machine', () => {
  const findId = (name: string, prefersLifecycle = false) =>
    findBuiltInMachine(name, prefersLifecycle ? 'lifecycle' : 'worker').machine.id

  test.each(
    Object.entries({
      pod: 'pod-lifecycle',
      Nodes: 'node-lifecycle',
      hpa: 'horizontal-pod-autoscaler',
      'deployments.apps': 'deployment',
      sts: 'statefulset',
      CronJob: 'cronjob',
      jobs: 'job',
      pvc: 'persistent-volume-claim',
      pdb: 'disruption-budget',
      svc: 'service-endpoints',
      ns: 'namespace-deletion',
      'kube-scheduler': 'scheduler',
      apiserver: 'kube-apiserver',
      'garbage-collector': 'garbage-attempt',
      'deployment-controller': 'deployment',
      'Node controller': 'node-health',
      'route-controller': 'node-route-controller',
      endpoints: 'service-endpoints',
      endpointslice: 'service-slices',
      sa: 'default-service-account',
      ingress: 'ingress-controller',
      'work-queue': 'deployment-controller',
    }),
  )('%s means %s', (name, id) => {
    expect(findId(name)).toBe(id)
  })

  test("every export means its own machine, as does every id but a controller's", () => {
    const ids = builtInMachines.map(({ id }) => id)
    const others = ids.filter((id) => !id.endsWith('-controller'))
    expect(others.map((id) => findId(id))).toEqual(others)
    expect(builtInMachines.map((machine) => findId(toExportName(machine)))).toEqual(ids)
  })

  test('a kind means its lifecycle where a specification is needed', () => {
    expect([findId('job', true), findId('pvc', true)]).toEqual(['job-lifecycle', 'claim-lifecycle'])
  })

  test.each([
    ['deplyment', 'did you mean deployment?'],
    ['hap', 'did you mean hpa'],
    ['netpol', 'no machine is about networkpolicies'],
    ['csi-', 'choose one of csi-'],
    ['sc', 'did you mean default-storage-class?'],
    ['probe-work', 'did you mean probe-worker?'],
    ['controller', 'more (see orrery draw --list)'],
  ])('%s is rejected', (name, message) => {
    expect(() => findId(name)).toThrow(message)
  })

  test('a command names the machine that it uses, unless it was given the id', async () => {
    const draw = (name: string) => runCliCommand(drawCommand(), name, '--format=json')
    const { out, err } = await draw('pod')
    expect(JSON.parse(out).id).toBe('pod-lifecycle')
    expect(err).toMatch(/^Using the machine pod-lifecycle\. Related: .*pod-worker/)
    expect(await draw('pod-lifecycle')).toMatchObject({ out, err: '' })
  })
})

describe('a test file', () => {
  const directory = createTempDirectory()
  const VITEST = "import { test } from 'vitest'\nimport { testModel } from 'kube-orrery/vitest'"
  const NODE_TEST = "import { test } from 'node:test'\nimport { testModel } from 'kube-orrery/testing'"
  const load = async (imports: string, body: string, choice = '') => {
    const file = join(directory, 'model.test.ts')
    const prelude = `import { createMachine } from 'xstate'
const create = (id, initial = 'a') => ({ test, machine: createMachine({ id, initial, states: { [initial]: {} } }), setup() {}, events: {} })
test('does not run', () => process.exit(1))`
    writeFileSync(file, [imports, prelude, body].join('\n'))
    const { id, config } = await loadMachine(file + choice)
    return `${id}.${config.initial}`
  }

  test.each([
    [VITEST, "testModel(create('door'))"],
    [NODE_TEST, "testModel(create('door'))"],
    [VITEST, "export const model = create('door')"],
    [VITEST, "export const { machine } = create('door'); testModel({ machine }); testModel({ machine })"],
  ])('gives its only machine (%#)', async (imports, body) => {
    expect(await load(imports, body)).toBe('door.a')
  })

  test('with several machines needs the name of an export or an id', async () => {
    const body = "export const gate = create('lock'); testModel(create('door')); testModel(create('door', 'b'))"
    await expect(load(VITEST, body)).rejects.toThrow(/choose a machine: \S+#gate, \S+#door, \S+#door-2$/)
    expect(await load(VITEST, body, '#lock')).toBe('lock.a')
    expect(await load(VITEST, body, '#door-2')).toBe('door.b')
  })

  test("that uses Vitest's globals is told to import them", async () => {
    await expect(load(VITEST, "describe('door', () => {})")).rejects.toThrow("import it from 'vitest'")
  })

  test('without a machine is rejected', async () => {
    await expect(load(VITEST, '')).rejects.toThrow('export the result of createMachine, or pass it to testModel')
  })
})
