import { describe, expect, test } from 'vitest'
import { ManifestInspector } from '#cli/inspector/manifest-inspector'
import { Playground } from '#cli/inspector/playground'
import type { SessionCommand } from '#cli/inspector/protocol'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import { hasSecret } from '#runtime/cluster/control/script-secrets'
import { createCluster } from '#runtime/cluster/create'
import { PlaygroundDriver } from './playground-driver.ts'

const WEB = createSampleManifest(1)

/** Returns a page on which a rollout has ended, and a moment in the middle of that rollout. */
function rollOut() {
  const page = new PlaygroundDriver()
  page.send({ type: 'apply', yaml: WEB })
  const { startMs = NaN } = page.send({ type: 'kubectl', line: 'rollout status deploy/web' })
  return { page, atMs: startMs + 500 }
}

test('a run that skips no idle time renews the Leases throughout', () => {
  const countWrites = (options?: { skipIdle: boolean }): number => {
    const cluster = createCluster({ nodes: 1 })
    cluster.run('3m', options)
    return cluster.revision
  }
  expect(countWrites({ skipIdle: false })).toBeGreaterThan(countWrites() + 50)
  expect(() => countWrites({ skipidle: false } as never)).toThrow('skipIdle')
})

describe('time', () => {
  test('stands still when only heartbeats are left, and passes again for a fault that is due later', () => {
    const page = new PlaygroundDriver()
    const play = (): void => {
      for (let i = 0; i < 40; i++) page.send({ type: 'tick', ms: 5_000 })
    }
    play()
    expect(page.status.isSettled).toBe(true)
    expect(page.entries).toEqual([{ type: 'run', ms: expect.toSatisfy((ms) => ms < 60_000), skipIdle: false }])
    const { startMs = NaN } = page.send({ type: 'fault', fault: 'skew', args: ['node-1', '1s', 'after=70s'] })
    play()
    expect(page.status.isSettled).toBe(true)
    expect(page.status.nowMs).toBeGreaterThan(startMs + 70_000)
  })

  test('passes for only a part of a tick if the cluster is busy', () => {
    const page = new PlaygroundDriver()
    const { startMs = NaN } = page.send({ type: 'apply', yaml: createSampleManifest(40) })
    page.send({ type: 'tick', ms: 12_000 })
    expect(page.status.nowMs).toBeLessThan(startMs + 6_000)
    expect(page.reload().shown).toEqual(page.shown)
  })

  test('passes for only so many steps in one command, and the script repeats that', () => {
    const page = new PlaygroundDriver({ maxCommandSteps: 1_000 })
    page.kubectl('create cronjob often --image=busybox --schedule="* * * * *" -- true')
    const { notice } = page.send({ type: 'advance', ms: 30 * 86_400_000 })
    expect(notice).toMatch(/^Stopped after \w+, because the cluster took 1,000 steps/)
    page.kubectl('wait cronjob/often --for=delete --timeout=9000h')
    expect(page.getTerminal().at(-1)).toMatchObject({ isInterrupted: true })
    expect(page.status.nowMs).toBeLessThan(600_000)
    expect(page.reload().shown).toEqual(page.shown)
  })

  test('stops at the limit of steps, even in the middle of a command, and goes on from the past', () => {
    const page = new PlaygroundDriver({ maxSteps: 2_000 })
    const { startMs = NaN } = page.send({ type: 'apply', yaml: WEB })
    page.kubectl('create cronjob often --image=busybox --schedule="* * * * *" -- true')
    const { notice } = page.send({ type: 'kubectl', line: 'wait deploy/web --for=delete --timeout=9000h' })
    expect(notice).toContain('Time has stopped, because the run has reached 2,000 steps.')
    const { nowMs, isFull } = page.status
    expect(isFull).toBe(true)
    page.send({ type: 'tick', ms: 1_000 })
    expect(() => page.kubectl('cordon node-1')).toThrow(notice)
    expect(page.status.nowMs).toBe(nowMs)
    expect(page.kubectl('cordon node-1', startMs + 1_000)).toBe('node/node-1 cordoned\n')
    expect(page.status.isFull).toBe(false)
  })
})

describe('the terminal', () => {
  test('answers about the moment shown, and does not wait for a pod to start', () => {
    const { page, atMs } = rollOut()
    expect(page.kubectl('get pods', atMs)).toContain('ContainerCreating')
    expect(page.kubectl('logs deploy/web', atMs)).toContain('is waiting to start')
    expect(page.kubectl('get pods')).toContain('Running')
    expect(page.entries).toHaveLength(2)
  })

  test('shows a long command as far as it has come, and Ctrl-C cuts it there', () => {
    const { page, atMs } = rollOut()
    const [running] = page.getTerminal(atMs)
    expect(running?.exitCode).toBeUndefined()
    expect(running?.stdout).toMatch(/0 of 1 updated replicas are available\.\.\.\n$/)
    page.send({ type: 'interrupt', atMs })
    expect(page.status.nowMs).toBeCloseTo(atMs)
    expect(page.getTerminal()).toMatchObject([{ stdout: running?.stdout, stderr: '', isInterrupted: true }])
    page.send({ type: 'undo' })
    expect(page.getTerminal()[0]?.stdout).toContain('successfully rolled out')
  })

  test('prints a watch from the trace as kubectl would, and lets no time pass for it', () => {
    const line = 'get pods -l app=web --output-watch-events -w -o wide'
    const page = new PlaygroundDriver()
    page.kubectl(line)
    expect(page.entries).toEqual([])
    const { startMs = NaN } = page.send({ type: 'apply', yaml: WEB })
    page.kubectl('run other --image=nginx')
    page.send({ type: 'tick', ms: 10_000 })
    page.kubectl('delete deploy web')
    page.send({ type: 'tick', ms: 5_000 })
    const listEvents = (atMs?: number) => page.getTerminal(atMs)[0]?.stdout.match(/^\w+ +web-\S+ +\S+ +\w+/gm) ?? []
    const summarize = (rows: string[]) => [...new Set(rows.map((row) => row.replace(/ +web-\S+ +\S+ +/, ' ')))]
    const early = ['ADDED Pending', 'MODIFIED Pending', 'MODIFIED ContainerCreating']
    expect(summarize(listEvents(startMs + 500))).toEqual(early)
    expect(summarize(listEvents())).toEqual(expect.arrayContaining(['MODIFIED Running', 'DELETED Completed']))
    expect(page.getTerminal()[0]?.stdout).not.toContain('other')

    page.kubectl('cordon node-1', startMs + 500)
    expect(summarize(listEvents())).toEqual(early)
    page.send({ type: 'interrupt' })
    page.send({ type: 'tick', ms: 10_000 })
    expect(summarize(listEvents())).toEqual(early)
  })

  test('is emptied by clear, which leaves the script alone', () => {
    const { page } = rollOut()
    page.kubectl('get pods')
    page.send({ type: 'clear' })
    page.kubectl('get nodes')
    expect(page.getTerminal().map(({ text }) => text)).toEqual(['kubectl get nodes'])
    expect(page.entries).toHaveLength(2)
  })
})

describe('a change in the past', () => {
  test.each<[string, SessionCommand, string]>([
    ['YAML that cannot be read', { type: 'apply', yaml: 'kind: [' }, 'manifest:'],
    ['an object that is rejected', { type: 'apply', yaml: WEB.replace('replicas: 1', 'replicas: -1') }, 'replicas'],
    ['an unknown verb', { type: 'kubectl', line: 'sacle deploy/web' }, 'did you mean "scale"?'],
    ['a file', { type: 'kubectl', line: 'apply -f package.json' }, 'the inspector has no files'],
    ['an unknown host', { type: 'fault', fault: 'power', args: ['node-9'] }, 'node-9'],
    ['a malformed command', { type: 'apply', yaml: 1 } as never, '"yaml" is missing or invalid'],
  ])('cuts nothing for %s', (_, command, message) => {
    const { page, atMs } = rollOut()
    const { status } = page
    expect(() => page.send({ ...command, atMs } as SessionCommand)).toThrow(message)
    expect(page.status).toEqual(status)
  })

  test('cuts nothing for a command that fails, unless a part of it has taken effect', () => {
    const { page, atMs } = rollOut()
    const { status } = page
    expect(page.kubectl('label node missing a=b', atMs)).toContain('NotFound')
    expect(page.status).toEqual(status)
    expect(page.kubectl('label node node-1 missing a=b', atMs)).toContain('NotFound')
    expect(page.status.nowMs).toBeLessThan(status.nowMs)
  })

  test('keeps its Undo when a later change drops only ticks, and that Undo loses nothing', () => {
    const { page, atMs } = rollOut()
    const first = page.entries
    page.kubectl('cordon node-1', atMs)
    page.send({ type: 'tick', ms: 2_000 })
    page.kubectl('cordon node-2', atMs + 1_000)
    const second = page.entries
    expect(page.send({ type: 'undo' }).notice).toContain('Undo again')
    expect(page.entries).toEqual(first)
    page.send({ type: 'undo' })
    expect(page.entries).toEqual(second)
    page.send({ type: 'undo' })
    expect(page.entries).toEqual(first)
  })

  test('keeps its Undo across a reload, and so does an empty cluster', () => {
    const { page, atMs } = rollOut()
    const first = page.entries
    page.kubectl('cordon node-1', atMs)
    const second = page.entries
    const afterCut = page.reload()
    afterCut.send({ type: 'undo' })
    expect(afterCut.entries).toEqual(first)
    page.send({ type: 'reset' })
    page.kubectl('cordon node-2')
    const afterReset = page.reload()
    expect(afterReset.send({ type: 'undo' }).notice).toContain('Undo again')
    expect(afterReset.entries).toEqual(second)
  })

  test("to a lesson's original has an Undo for the user's earlier version", () => {
    const setup = { lessons: [{ title: 'Empty', recording: createCluster({ nodes: 1 }).recording }] }
    const earlier = new PlaygroundDriver(setup, { lesson: 'Empty' })
    earlier.kubectl('create configmap mine')
    const page = new PlaygroundDriver(setup, { lesson: 'Empty', stored: earlier.status.stored as string })
    expect(page.status).toMatchObject({ lesson: { isChanged: false }, canUndo: false })
    page.send({ type: 'advance', ms: 200 })
    page.send({ type: 'undo' })
    expect(page.entries).toEqual(earlier.entries)
  })

  test('branches a lesson, and the branch can be stored', () => {
    const cluster = createCluster({ nodes: 2 })
    cluster.apply(WEB)
    const atMs = cluster.now + 500
    cluster.run('2s')
    cluster.kubectl('create configmap later')
    const page = new PlaygroundDriver({ lessons: [{ title: 'Web', recording: cluster.recording }] }, { lesson: 'Web' })
    page.send({ type: 'tick', ms: 100 })
    page.kubectl('delete pod missing')
    expect(page.status.lesson).toEqual({ title: 'Web', isChanged: false })
    page.kubectl('scale deploy/web --replicas=2', atMs)
    expect(page.status.lesson).toEqual({ title: 'Web', isChanged: true })
    expect(page.kubectl('get configmap later')).toContain('NotFound')
    expect(page.reload().shown).toEqual(page.shown)
    page.send({ type: 'undo' })
    expect(page.kubectl('get configmap later -o name')).toBe('configmap/later\n')
  })
})

test('the served manifests are the start of a script, which a new page reads again and a reset empties', () => {
  const cluster = createCluster({ nodes: 1, namespace: 'shop' })
  cluster.apply(WEB)
  const inspector = new ManifestInspector(cluster, undefined, 'shop', () => [])
  const run = (line: string) => {
    inspector.execute({ type: 'kubectl', line })
    return inspector.readUpdate(0).terminal?.at(-1)
  }
  run('scale deploy/web --replicas=2')
  const { chunks, session } = inspector.readUpdate(0)
  expect(chunks.flatMap(({ revisions }) => revisions).findLast(({ key }) => key.endsWith('/web'))).toMatchObject({
    key: 'deployments.apps/shop/web',
    json: expect.stringContaining('"replicas":2'),
  })
  expect([session?.lesson, session?.stored]).toEqual([undefined, undefined])
  inspector.execute({ type: 'reset' })
  expect(run('get deploy')?.stderr).toBe('No resources found in shop namespace.\n')
  inspector.execute({ type: 'undo' })
  expect(run('get deploy web -o jsonpath={.spec.replicas}')?.stdout).toBe('2')
})

describe('a Secret', () => {
  test.each([
    'apiVersion: v1\nkind: Secret\ndata: { a: YQ== }',
    '{"kind": "Secret"',
    'kubectl create secret generic db --from-literal=a=b',
    "create secret generic db --from-literal='a=unfinished",
    'patch secret db -p \'{"data":{"a":"YQ=="}}\'',
    'set env deploy/web DB_PASSWORD=Walrus-739184',
    'env:\n  - name: DB_PASSWORD\n    value: Walrus-739184',
    'data:\n  redis.conf: |\n    requirepass walrus',
    'data:\n  url: postgres://app:Walrus-739184@db/app',
  ])('is found in %j', (text) => expect(hasSecret(text)).toBe(true))

  test.each([WEB, 'kubectl get secrets', 'envFrom:\n  - secretRef: { name: db }', 'kind: [', ''])(
    'is not found in %j',
    (text) => expect(hasSecret(text)).toBe(false),
  )

  test('marks the script until it is cut away, and never reaches the terminal', () => {
    const { page, atMs } = rollOut()
    expect(page.status.hasSecret).toBe(false)
    page.kubectl('create secret generic db --from-literal=pin=Walrus-739184')
    page.kubectl('create secret generic dry --from-literal=pin=Heron-52870 --dry-run=client -o yaml')
    page.kubectl('get secret db -o yaml')
    expect(page.status.hasSecret).toBe(true)
    expect(page.send({ type: 'checkText', text: 'note: Walrus-739184' }).hasSecret).toBe(true)
    const encoded = [btoa('Walrus-739184'), btoa('Heron-52870')].join('|')
    expect(JSON.stringify(page.getTerminal())).not.toMatch(new RegExp(`Walrus|Heron|${encoded}`))
    page.kubectl('cordon node-1', atMs)
    const { storedInTab = '' } = page.status
    for (const { status } of [page, new PlaygroundDriver({}, { stored: storedInTab })]) {
      expect(status).toMatchObject({ hasSecret: false, canUndo: true, storedInTab: expect.stringContaining('Walrus') })
      expect(status.stored).not.toContain('Walrus')
    }
  })
})

test('Undo keeps the answers and the watch from before the cut, and drops the later ones', () => {
  const playground = new Playground({ lessons: [] })
  const type = (line: string, atMs?: number) => playground.execute({ type: 'kubectl', line, atMs })
  type('create configmap first')
  playground.execute({ type: 'advance', ms: 1_000 })
  type('get configmaps -w')
  type('get nodes')
  const askedMs = playground.takeUpdate().session!.nowMs
  playground.execute({ type: 'advance', ms: 2_000 })
  type('create configmap restored')
  type('create configmap undone', askedMs + 1_000)
  type('get configmap undone')
  playground.execute({ type: 'undo' })
  const terminal = playground.takeUpdate().terminal!
  const lines = ['create configmap first', 'get configmaps -w', 'get nodes', 'create configmap restored']
  expect(terminal.map(({ text }) => text.replace('kubectl ', ''))).toEqual(lines)
  expect(terminal[1]?.stdout).toMatch(/^(?!.*undone).*restored/s)
})
