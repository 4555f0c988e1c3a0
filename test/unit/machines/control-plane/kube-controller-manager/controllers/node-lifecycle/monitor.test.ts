import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import type { Effect } from '#actor-model/contract'
import {
  handleNewlyScheduledPods,
  handleNodeChanges,
  handleZoneTaintRateLimitElapsed,
  monitorNodeHealth,
  type NodeMonitorState,
} from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/monitor'
import type { InformerCache } from '#protocol/cache'
import type { Lease, Node } from '#protocol/objects'
import {
  controllerInput,
  makeCaches,
  makeNode,
  makeObject,
  makeRunningPod,
  NOW_MS,
} from '#test/support/fixtures/controllers'

const SELF = 'node-lifecycle-controller/cp-1'
const UNREACHABLE_NO_EXECUTE = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }
const empty: NodeMonitorState = {
  ...controllerInput,
  nodes: SortedMap.of(),
  heartbeats: SortedMap.of(),
  zones: SortedMap.of(),
  podsByNode: SortedMap.of(),
  deletedNodes: SortedMap.of(),
  nodesToRetry: SortedMap.of(),
}
const leases = (...renewed: readonly (readonly [string, string])[]): InformerCache<Lease> => {
  const objects = renewed.map(([name, renewTime]) =>
    makeObject('coordination.k8s.io/v1', 'Lease', name, {
      metadata: { namespace: 'kube-node-lease' },
      spec: { renewTime },
    }),
  )
  return makeCaches({ leases: objects }).leases as InformerCache<Lease>
}
const noLeases = leases()
const stateWith = (...nodes: readonly Node[]): NodeMonitorState => ({
  ...empty,
  nodes: SortedMap.of(nodes.map((item) => [item.metadata.name, item] as const)),
})
const pass = (context: NodeMonitorState, at: number, renewed = noLeases) => {
  const [change, effects] = monitorNodeHealth(context, renewed, { self: SELF, at, skewMs: 0, seed: 7 })
  return { context: { ...context, ...change }, messages: formatMessages(effects), effects }
}
const formatMessages = (effects: readonly Effect[]) =>
  effects.flatMap((effect) =>
    effect.do === 'send' ? [`${effect.to.slice(SELF.length + 1)} ${effect.event.type}`] : [],
  )
const withNodes = (context: NodeMonitorState, ...nodes: readonly Node[]): NodeMonitorState => ({
  ...context,
  nodes: nodes.reduce((byName, item) => byName.set(item.metadata.name, item), context.nodes),
})

describe('a monitor pass', () => {
  test('registers new nodes and sends nothing else for healthy ones', () => {
    const first = pass(stateWith(makeNode('a'), makeNode('b')), NOW_MS)
    expect(first.messages).toEqual(['a node.registered', 'b node.registered'])
    expect(pass(first.context, NOW_MS + 5_000).messages).toEqual([])
  })

  test('reports a stopped heartbeat after 50 s and allows tainting in the same pass', () => {
    const first = pass(
      {
        ...stateWith(makeNode('a'), makeNode('b')),
        podsByNode: SortedMap.of([['a', SortedMap.of([['p', makeRunningPod('p')]])]]),
      },
      NOW_MS,
    )
    const alive = pass(first.context, NOW_MS + 45_000, leases(['b', '2026-01-01T00:00:45.000000Z']))
    expect(alive.messages).toEqual([])
    const lost = pass(alive.context, NOW_MS + 50_000)
    expect(lost.messages).toEqual(['a heartbeat.stopped', 'a taint.allowed'])
    expect(lost.effects[0]).toMatchObject({ event: { pods: [{ metadata: { name: 'p' } }] } })
  })

  test('lets one node of a zone be tainted every 10 s', () => {
    const state = stateWith(
      makeNode('a', 'Unknown'),
      makeNode('b', 'False'),
      ...['c', 'd', 'e'].map((name) => makeNode(name)),
    )
    const first = pass(state, NOW_MS)
    const allowed = first.messages.filter((item) => item.endsWith('taint.allowed'))
    expect(allowed).toHaveLength(1)
    expect(first.effects).toContainEqual(expect.objectContaining({ do: 'setTimer', afterMs: 10_000 }))
    const [change, effects] = handleZoneTaintRateLimitElapsed(first.context, '', SELF, NOW_MS + 10_000)
    expect([...allowed, ...formatMessages(effects)].sort()).toEqual(['a taint.allowed', 'b taint.allowed'])
    expect(handleZoneTaintRateLimitElapsed({ ...first.context, ...change }, 'nowhere', SELF, NOW_MS)).toEqual([{}, []])
  })

  test('untaints a ready node and swaps a mismatched NoExecute taint', () => {
    const spec = { taints: [UNREACHABLE_NO_EXECUTE] }
    const state = stateWith(
      makeNode('a', 'True', { spec }),
      makeNode('b', 'False', { spec }),
      makeNode('c', 'Unknown', { spec }),
    )
    expect(pass(state, NOW_MS).messages.filter((item) => !item.endsWith('registered'))).toEqual([
      'a node.reachable',
      'b taint.swap',
    ])
  })

  test('untaints all nodes in full disruption, and resets all heartbeats when it ends', () => {
    const lost = pass(stateWith(makeNode('a', 'Unknown'), makeNode('b', 'Unknown')), NOW_MS)
    expect(lost.messages.filter((item) => item.endsWith('reachable'))).toEqual(['a node.reachable', 'b node.reachable'])
    expect(lost.messages).not.toContain('a taint.allowed')
    const back = pass(withNodes(lost.context, makeNode('a')), NOW_MS + 40_000)
    expect(back.context.heartbeats.get('b')?.observedAt).toBe(NOW_MS + 40_000)
  })

  test('does not count nodes that are excluded from disruption', () => {
    const labels = { 'node.kubernetes.io/exclude-disruption': '' }
    const lost = pass(stateWith(makeNode('a', 'Unknown'), makeNode('b', 'True', { metadata: { labels } })), NOW_MS)
    expect(lost.messages).toContain('a node.reachable')
  })

  test('waits 60 s for a node that never posted its status, then allows tainting in the same pass', () => {
    const silent = makeObject('v1', 'Node', 'a', { status: {} }) as Node
    const first = pass(stateWith(silent, makeNode('b'), makeNode('c')), NOW_MS + 3_000)
    const later = pass(first.context, NOW_MS + 60_000, leases(['b', 'x'], ['c', 'x']))
    expect(later.messages).toEqual(['a heartbeat.stopped', 'a taint.allowed'])
  })
})

describe('between passes', () => {
  const change = (context: NodeMonitorState, previous: Node | undefined, now: Node | undefined) => {
    const key = (now ?? previous)?.metadata.name ?? ''
    const [next, effects] = handleNodeChanges(context, [{ key, previous, current: now }], SELF, NOW_MS)
    return { context: { ...context, ...next }, effects }
  }

  test('spawns an actor for a new node and forwards only relevant changes', () => {
    const added = change(empty, undefined, makeNode('a'))
    expect(added.effects.map((effect) => effect.do)).toEqual(['stop', 'spawn'])
    expect(formatMessages(change(added.context, makeNode('a'), makeNode('a', 'False')).effects)).toEqual([
      'a node.changed',
    ])
    const cordoned = makeNode('a', 'True', { spec: { unschedulable: true } })
    expect(formatMessages(change(added.context, makeNode('a'), cordoned).effects)).toEqual(['a node.changed'])
    const annotated = makeNode('a', 'True', { metadata: { annotations: { x: 'y' } } })
    expect(change(added.context, makeNode('a'), annotated).effects).toEqual([])
  })

  test('reports a deleted node in the next pass unless it is recreated first', () => {
    const state = pass(stateWith(makeNode('a', 'Unknown'), makeNode('b')), NOW_MS).context
    const gone = change(state, makeNode('a', 'Unknown'), undefined)
    expect(gone.effects).toEqual([])
    expect(pass(gone.context, NOW_MS + 5_000).messages).toEqual(['a node.removed'])
    const again = change(gone.context, undefined, makeNode('a'))
    expect(pass(again.context, NOW_MS + 5_000).messages).toEqual(['a node.registered'])
  })

  test('reports a ready pod that is assigned to an unready node', () => {
    const state = pass(stateWith(makeNode('node-1', 'Unknown'), makeNode('b')), NOW_MS).context
    const messagesFor = (monitorState: NodeMonitorState, ready: boolean) =>
      formatMessages(
        handleNewlyScheduledPods(
          monitorState,
          [{ key: 'default/p', previous: undefined, current: makeRunningPod('p', { ready }) }],
          SELF,
        ),
      )
    expect(messagesFor(state, true)).toEqual(['node-1 pod.markNotReady'])
    expect(messagesFor(state, false)).toEqual([])
    expect(messagesFor(withNodes(state, makeNode('node-1')), true)).toEqual([])
    expect(messagesFor(empty, true)).toEqual([])
    expect(
      handleNewlyScheduledPods(state, [{ key: 'default/p', previous: makeRunningPod('p'), current: undefined }], SELF),
    ).toEqual([])
    const before = {
      key: 'default/p',
      previous: makeRunningPod('p', { ready: false }),
      current: makeRunningPod('p', { ready: true }),
    }
    expect(handleNewlyScheduledPods(state, [before], SELF)).toEqual([])
  })
})

test('retries marking pods in the next pass if their node is still not ready', () => {
  const nodes = [makeNode('a', 'Unknown'), makeNode('b'), makeNode('c', 'False')]
  const withRetries = {
    ...stateWith(...nodes),
    nodesToRetry: SortedMap.of(['a', 'b'].map((name) => [name, true] as const)),
  }
  const first = pass(withRetries, NOW_MS)
  expect(first.messages).toContain('a pods.markNotReady')
  expect(first.messages.filter((item) => item.endsWith('pods.markNotReady'))).toHaveLength(1)
  expect(first.context.nodesToRetry.size).toBe(0)
})
