/** Command lines that read files, that hold Secret values, and that come from the inspector. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { type Cluster, createCluster } from '#cli/public-api/index'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { LiveSession } from '#runtime/cluster/control/live-session'
import { listChanges } from '#runtime/inspection/changes/changes'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { ClusterTimeline } from '#runtime/inspection/recording/timeline'
import { redactCommandLine } from '#runtime/inspection/redaction/redact-command-line'
import { createTempDirectory } from '#test/support/cli'
import { sampleRows, soakRows } from '#test/support/soak'

const directory = createTempDirectory()
let base: Cluster
beforeAll(() => {
  base = createCluster({ nodes: 1 })
})

test('a recording holds the files that were read, and no others', () => {
  const folder = relative(process.cwd(), join(directory, 'manifests'))
  mkdirSync(folder)
  writeFileSync(join(folder, 'a.yaml'), '{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }')
  writeFileSync(join(folder, '.env'), 'unrelated')
  const cluster = base.fork()
  cluster.kubectl(['create', '-f', folder])
  rmSync(folder, { recursive: true })
  expect(() => cluster.kubectl(['create', '-f', folder])).toThrow('does not exist')
  const json = JSON.stringify(cluster.recording)
  expect(json).not.toContain('unrelated')
  const replayed = createCluster({ nodes: 1 })
  replayRecording(replayed.system, JSON.parse(json))
  expect(replayed.reader.find('configmaps', 'a', 'default')).toBeDefined()
})

test('a binary file is refused, not corrupted', () => {
  const file = join(directory, 'store.jks')
  writeFileSync(file, Uint8Array.of(0xfe, 0xed))
  expect(() => base.fork().kubectl(['create', 'secret', 'generic', 'a', '--from-file', file])).toThrow('not UTF-8 text')
})

test('a line with a flow appears once, and as written', () => {
  const cluster = base.fork()
  const line = "kubectl drain 'node-1' --force --ignore-daemonsets --delete-emptydir-data --grace-period 1 --timeout 1m"
  const timeline = new ClusterTimeline(cluster)
  const trace = recordTrace(cluster, () => cluster.kubectl(line))
  expect(timeline.entries.filter(({ kind }) => kind === 'command')).toMatchObject([{ source: 'user', text: line }])
  expect(listChanges(trace).filter(({ kind }) => kind === 'command')).toMatchObject([{ sentence: line }])
})

const VALUE = 'hunter2-hunter2'
const SECRET = `{ apiVersion: v1, kind: Secret, metadata: { name: new }, stringData: { a: ${VALUE} } }`
const STORED_SECRET = '{ apiVersion: v1, kind: Secret, metadata: { name: old }, stringData: { a: stored-value } }'

test.each([
  `patch secret old -p '{"stringData":{"a":"${VALUE}"}}'`,
  `patch secret/old --patch='{"data":{"a":"${VALUE}"}}'`,
  `patch secret/old --type=json -p '[{"op":"replace","path":"/data/b/c","value":"${VALUE}"}]'`,
  `create secret generic a --from-literal ${VALUE}`,
  'create -f -',
  'create -f - --dry-run=server -o json',
  'get secret old -o yaml',
])('%s leaves no Secret value in a trace or timeline', (line) => {
  const cluster = base.fork()
  cluster.apply(STORED_SECRET)
  const timeline = new ClusterTimeline(cluster)
  const stdin = line.includes('-f -') ? SECRET : undefined
  const { chunk } = recordTrace(cluster, () => cluster.kubectl.attempt(line, { stdin }))
  const output = JSON.stringify([chunk, timeline.entries])
  expect(output).toContain(`kubectl ${line.slice(0, 8)}`)
  for (const value of [VALUE, btoa(VALUE), 'stored-value', btoa('stored-value')]) {
    const index = output.indexOf(value)
    expect(index, output.substring(index - 200, index + value.length)).toBe(-1)
  }
})

test.each([
  ['secret generic a --from-literal=k=v', "secret generic a '--from-literal=k=<redacted>'"],
  ['secret generic a --from-literal k=v', "secret generic a --from-literal 'k=<redacted>'"],
  ['configmap a --from-literal=k=v', 'configmap a --from-literal=k=v'],
])('create %s is shown as %s', (line, shown) => {
  const command = { command: 'line', argv: ['create', ...line.split(' ')], text: `kubectl create ${line}` } as const
  expect(redactCommandLine(command)).toBe(`kubectl create ${shown}`)
})

test('the error of a command does not repeat a value that was never stored', () => {
  expect(() => base.fork().kubectl.patch('secret/none', { stringData: { a: VALUE } })).toThrow(
    "-p '<redacted>' ended with 1",
  )
})

describe("the inspector's command line", () => {
  function start(...lines: string[]) {
    const cluster = base.fork()
    cluster.apply(STORED_SECRET)
    const session = new LiveSession(cluster, () => undefined)
    return (duration: `${number}s`, index = -1) => {
      const line = lines.shift()
      if (line !== undefined) session.execute({ type: 'kubectl', line })
      cluster.run(duration)
      session.takeChunk()
      return session.terminal.at(index)
    }
  }

  test('ends a command at its limit', () => {
    const advance = start('wait node/node-1 --for=delete --timeout=-1s')
    expect(advance('599s')).not.toHaveProperty('exitCode')
    expect(advance('1s')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('timed out after 10m') })
  })

  // In CI, a test of `rolloutStatus` below reaches the limit of 1h10m.
  test.each(
    sampleRows(
      [
        [600, '60s', 'exceeded its progress deadline'],
        [9_000, '3600s', 'timed out after 1h10m'],
      ] as const,
      1,
    ),
  )('waits for a progress deadline of %d s, within a limit', (progressDeadlineSeconds, rest, message) => {
    const advance = start(
      'create deployment web --image=registry.invalid/web',
      `patch deployment web -p '${JSON.stringify({ spec: { progressDeadlineSeconds } })}'`,
      'rollout status deployment/web',
      'scale deployment/web --replicas=2',
    )
    for (const duration of ['1s', '1s', '60s'] as const) advance(duration)
    expect(advance('550s', -2)).not.toHaveProperty('exitCode')
    expect(advance(rest, -2)?.stderr).toContain(message)
  })

  test('redacts Secret values', () => {
    const advance = start(
      `patch secret old -p '{"stringData":{"a":"${VALUE}"}}'`,
      'get secret old -o jsonpath={.data.a}',
      'create secret generic a --from-literal=a=never-stored --dry-run=client -o jsonpath={.data.a}',
    )
    expect(advance('1s')?.text).not.toContain(VALUE)
    expect(advance('1s')).toMatchObject({ exitCode: 0, stdout: '<redacted>' })
    expect(advance('1s')).toMatchObject({ exitCode: 0, stdout: '<redacted>' })
  })

  test("cannot read the host's files", () => {
    expect(() => start('create -f package.json')('1s')).toThrow('the inspector has no files')
  })
})

describe('rollout status of a stuck Deployment', () => {
  function startRollout(spec = {}): Cluster {
    const cluster = base.fork()
    cluster.kubectl('create deployment web --image=registry.invalid/web')
    cluster.kubectl.patch('deployment/web', { spec })
    return cluster
  }

  test.each<(cluster: Cluster) => unknown>([
    ({ kubectl }) => kubectl.rolloutStatus('deployment/web'),
    ...soakRows<(cluster: Cluster) => unknown>(({ kubectl }) =>
      kubectl('rollout status deploy -l app=web --timeout=0'),
    ),
  ])('reaches the progress deadline: %s', (wait) => {
    expect(() => wait(startRollout())).toThrow('exceeded its progress deadline')
  })

  test.each([
    [{ progressDeadlineSeconds: 1_200 }, {}, 'exceeded its progress deadline'],
    [{ progressDeadlineSeconds: 1_200 }, { within: '10m' }, 'timed out after 10m'],
    [{ progressDeadlineSeconds: 9_000 }, {}, 'timed out after 1h10m'],
    [{ paused: true }, {}, 'timed out after 10m'],
  ] as const)('with %j and %j has %s', (spec, options, message) => {
    expect(startRollout(spec).kubectl.attempt('rollout status deployment/web', options).stderr).toContain(message)
  })
})
