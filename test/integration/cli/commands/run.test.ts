import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { whyCommand } from '#cli/commands/why'
import { createTempDirectory, runCliCommand, WEB_DEPLOYMENT_YAML } from '#test/support/cli'

const directory = createTempDirectory()
const writeFixture = (name: string, text: string): string => {
  const path = join(directory, name)
  writeFileSync(path, text)
  return path
}
const web = writeFixture('web.yaml', WEB_DEPLOYMENT_YAML)
const run = (...args: readonly string[]) => runCliCommand(runCommand(), ...args, '--nodes', '2')

describe('manifests', () => {
  test('run until a condition is true, then print the objects', async () => {
    const { out, code } = await run(web, '--until', 'deployment/web=Available')
    expect(code).toBe(0)
    expect(out).toMatch(/user +kubectl apply Deployment\/web/)
    expect(out).toMatch(/^default +web +2\/2 +2 +2/m)
    expect(out).toMatch(/of simulated time, \d+ steps/)
  })

  test('run until the cluster is quiet', async () => {
    const { out, code } = await run(web, '--until', 'quiet', '--json')
    expect(code).toBe(0)
    expect(JSON.parse(out)).toMatchObject({
      failures: [],
      virtualMs: expect.any(Number),
      token: expect.stringMatching(/^orrery1/),
    })
  })

  test('get the warnings of the API server, once', async () => {
    const endpoints = writeFixture('endpoints.yaml', '{apiVersion: v1, kind: Endpoints, metadata: {name: db}}')
    const { out, err, code } = await run(web, endpoints, '--until', 'deployment/web=Available')
    expect(code).toBe(0)
    expect((out + err).match(/v1 Endpoints is deprecated.*\[kubectl:apply\]/g)).toHaveLength(1)
  })

  test('get a warning for a rule about zones, unless the nodes have zones', async () => {
    const spread = '{maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway}'
    const pod = writeFixture(
      'spread.yaml',
      `{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: nginx}], topologySpreadConstraints: [${spread}]}}`,
    )
    const isWarned = async (...flags: string[]) => {
      const { out, err } = await run(pod, '--until', 'pod/a=Ready', ...flags)
      return (out + err).includes('[missing-topology:topology.kubernetes.io/zone]')
    }
    expect([await isWarned(), await isWarned('--zones', '2')]).toEqual([true, false])
  })

  test('rejected by the API server exit with 2 and report source positions', async () => {
    const bad = writeFixture('bad.yaml', WEB_DEPLOYMENT_YAML.replace(/image: \S+/, 'imagePullPolicy: Sometimes'))
    const { err, code } = await run(bad)
    expect(code).toBe(2)
    expect(err).toMatch(/bad\.yaml:\d+:\d+: spec\.template\.spec\.containers\[0\]\.image: Required value/)
    expect(err).toMatch(/bad\.yaml:\d+:\d+: spec\.template\.spec\.containers\[0\]\.imagePullPolicy: Unsupported value/)
  })

  test('exit with 1 when the --until condition times out', async () => {
    const { out, code } = await run(web, '--until', 'pod/none=Ready', '--for', '5s', '--json')
    expect(code).toBe(1)
    expect(JSON.parse(out)).toMatchObject({
      failures: [{ message: 'pod/none=Ready: not within 5.000s', details: ['Pod/default/none does not exist'] }],
    })
  })

  test('--until takes the bare name of a node', async () => {
    const { out, code } = await run(web, '--until', 'node-1=DiskPressure', '--for', '1s', '--json')
    expect(code).toBe(1)
    expect(JSON.parse(out).failures[0].message).toContain('node-1=DiskPressure (not within 1s)')
  })

  test('take 0 as a duration', async () => {
    expect((await run(web, '--stable-for', '0')).code).toBe(0)
  })

  test('wait for any other condition with eventually', async () => {
    const { out, code } = await run(web, '--until', 'deployment/web=ReplicaFailure', '--for', '20s')
    expect(code).toBe(1)
    expect(out).toContain('eventually: deployment/web=ReplicaFailure (not within 20s)')
    expect(out).toContain('1 of 1 workload ready')
  })

  test("are inconclusive when they stop the nodes' heartbeats", async () => {
    const webhook = writeFixture(
      'webhook.yaml',
      `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: all}
webhooks:
- name: all.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {service: {name: none, namespace: default}}
  rules: [{apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*/*']}]
`,
    )
    const { out, code } = await run(webhook, '--until', 'ready', '--for', '30s')
    expect(code).toBe(2)
    expect(out).toContain('sends no heartbeats but is still Ready')
  })

  test('without a workload have no verdict in a replay either', async () => {
    const settings = writeFixture('settings.yaml', '{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}')
    const { token } = JSON.parse((await run(settings, '--json')).out)
    const { out } = await runCliCommand(replayCommand(), token)
    expect(out).toContain('DONE  the run was repeated, but the recording has no test')
  })

  test('come from the recording in a replay, which says so', async () => {
    const settings = writeFixture('recorded.yaml', '{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}')
    const scenario = writeFixture(
      'short.ts',
      `import { scenario } from 'kube-orrery'
export default scenario('short', { nodes: 1 }, ({ assert }) => assert(true))`,
    )
    const replay = async (manifests: readonly string[], code: readonly string[]) => {
      const { token } = JSON.parse((await run(...manifests, ...code, '--json')).out)
      return (await runCliCommand(replayCommand(), token, ...code)).out
    }
    const note = 'The manifests came from the recording'
    expect(await replay([settings], [])).toContain(note)
    expect(await replay([settings], [scenario])).toContain(note)
    expect(await replay([], [scenario])).not.toContain(note)
  })

  test('are optional when the cluster starts from a dump', async () => {
    const dump = writeFixture(
      'dump.yaml',
      `
apiVersion: v1
kind: List
items:
- { apiVersion: v1, kind: Node, metadata: { name: a.example.com }, status: { allocatable: { cpu: "2", memory: 4Gi, pods: "9" } } }
- { apiVersion: v1, kind: Pod, metadata: { name: web }, spec: { containers: [{ name: c, image: nginx }] } }
`,
    )
    const report = join(directory, 'dump.html')
    const args = ['--from', dump, '--until', 'pod/web=Ready', '--report', report]
    const { out, code } = await runCliCommand(runCommand(), ...args)
    expect(code).toBe(0)
    expect(out).toContain(`Inspect: ${report} (exported objects)`)
    expect(out).toMatch(/^a\.example\.com +Ready/m)
    expect((await runCliCommand(runCommand())).err).toContain('nothing to run')
    expect((await runCliCommand(runCommand(), '--from', web)).err).toMatch(/include no Node.*kubectl get nodes,/s)
  })

  test('with an unknown field report its position and are not applied', async () => {
    const bad = writeFixture('bad.yaml', WEB_DEPLOYMENT_YAML.replace('image: nginx', 'imgae: nginx'))
    expect(await run(web, bad)).toEqual({
      code: 2,
      out: '',
      err: `${bad}:13:11: spec.template.spec.containers[0].imgae: unknown field; did you mean "image"? (Deployment/default/web)\n`,
    })
  })

  test('with a selector that does not match the template exit with 2', async () => {
    const mismatched = writeFixture(
      'refused.yaml',
      WEB_DEPLOYMENT_YAML.replace('app: web } }\n  template', 'app: other } }\n  template'),
    )
    expect(await run(mismatched)).toMatchObject({
      code: 2,
      err: expect.stringMatching(/refused\.yaml:9:25: spec\.template\.metadata\.labels: .*selector/),
    })
  })
})

test.each([
  [['--until', 'web'], /--until web: expected kind\/name=Condition/],
  [['--etcd', '2', '--control-planes', '3'], /--etcd: expected one of 1, 3, 5/],
  [['--until', 'lamp/web=Lit'], /--until lamp\/web=Lit: the API has no kind "lamp"/],
])('rejects the flags %o with an explanation', async (flags, message) => {
  expect(await run(web, ...flags)).toMatchObject({ code: 2, err: expect.stringMatching(message) })
})

describe('a run', () => {
  test('is deterministic, and its token replays to an identical log', async () => {
    const logs = ['a', 'b', 'c'].map((name) => join(directory, `${name}.log`)) as [string, string, string]
    const flags = [web, '--for', '20s', '--seed', '3', '--json', '--log'] as const
    const [first, second] = [await run(...flags, logs[0]), await run(...flags, logs[1])]
    expect(second.out).toBe(first.out)
    const { token, deliveries, virtualMs, assumptions } = JSON.parse(first.out) as {
      assumptions: unknown[]
      token: string
      deliveries: number
      virtualMs: number
    }
    const replayed = await runCliCommand(
      replayCommand(),
      writeFixture('token', `${token}\n`),
      '--json',
      '--log',
      logs[2],
    )
    expect(JSON.parse(replayed.out)).toMatchObject({
      ok: true,
      failures: [],
      assumptions,
      seed: 3,
      virtualMs,
      deliveries,
    })
    const [firstLog, secondLog, replayLog] = logs.map((log) => readFileSync(log, 'utf8'))
    expect(firstLog?.length).toBeGreaterThan(100_000)
    expect([secondLog === firstLog, replayLog === firstLog]).toEqual([true, true])
  })

  test('of a scenario can be replayed from its token', async () => {
    const scenario = 'docs/examples/scenarios/rollback.ts'
    const result = await runCliCommand(runCommand(), scenario, '--json')
    const { token, deliveries } = JSON.parse(result.out) as { token: string; deliveries: number }
    expect(result.code).toBe(0)
    expect(JSON.parse((await runCliCommand(replayCommand(), token, '--json')).out)).toMatchObject({ deliveries })
  })

  test('can be explained by orrery why', async () => {
    const { out, code } = await runCliCommand(
      whyCommand() as never,
      'deployment/web',
      web,
      '--nodes',
      '1',
      '--for',
      '20s',
      '--messages',
    )
    expect(code).toBe(0)
    expect(out).toMatch(/^.*kubectl\/workstation/)
    expect(out).toMatch(/deployment-controller\/cp-1\/default\/web/)
    const actor = await runCliCommand(
      whyCommand() as never,
      'kubelet/node-1',
      web,
      '--nodes',
      '1',
      '--for',
      '5s',
      '--messages',
      '--json',
    )
    expect((JSON.parse(actor.out) as { to: string }[]).at(-1)?.to).toBe('kubelet/node-1')
  })
})

test.each([
  ['lamp/web', /no object of the kind "lamp"; did you mean \w+\/web/],
  ['pod/none', /no such object; it has for example pod\/web-/],
])('why rejects the target %s with an explanation', async (target, message) => {
  expect(await runCliCommand(whyCommand() as never, target, web, '--nodes', '1', '--for', '1s')).toMatchObject({
    code: 2,
    err: expect.stringMatching(message),
  })
})

test.each([
  ['nonsense', /not a replay token: expected the prefix "orrery1\."/],
  ['orrery1.abc', /the token is truncated/],
  ['{"version":99}', /the recording has version 99; this orrery reads version 4/],
  ['{"version":3,"setting":{"diskMs":1}}', /has version 3; this orrery reads version 4\. Run the test again/],
])('replay rejects %s as a recording', async (text, message) => {
  expect(await runCliCommand(replayCommand(), text)).toMatchObject({ code: 2, err: expect.stringMatching(message) })
})
