/**
 * Bounded model checking of three etcd members, over every message order, timer expiry and power loss. The results are
 * compared with a brute-force search, and injected bugs must be detected.
 */

import { describe, expect, test } from 'vitest'
import type { EventObject } from 'xstate'
import { hashString } from '#actor-model/contract'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { etcdMachine } from '#machines/control-plane/etcd/member'
import { type EtcdEventByType, when } from '#machines/control-plane/etcd/states/events'
import type { CompositionalModel } from '#test/support/model-checker/compositional-model'
import { checkModel } from '#test/support/model-checker/model-checker'
import { IS_SOAK, sampleRows } from '#test/support/soak'
import { createBoundedEtcdModel, type EtcdModelBounds } from '#test/support/systems/bounded-etcd'
import { enumerateEtcdStates } from '#test/support/systems/reference-etcd-search'
import {
  canonicalizeMemberNames,
  serializeEtcdState,
  toCanonicalJson,
} from '#test/support/systems/reference-etcd-state'

const BASE_BOUNDS: EtcdModelBounds = { terms: 2, writes: 0, crashes: 0, beats: 0, room: 2, disks: 'at once' }

/** Returns the reachable states in the format of the brute-force search. */
function collectStates(assembly: CompositionalModel): ReadonlyMap<string, boolean> {
  const states = new Map<string, boolean>()
  const parseEvent = (text: string): EventObject => JSON.parse(text) as EventObject
  checkModel(assembly, {
    visit: ({ views, inFlight, remainingBudgets, isTerminal }) => {
      const messages = Object.entries(inFlight).map(([link, serialized]) => [link, serialized.map(parseEvent)] as const)
      const members = views.map((view) => toCanonicalJson(parseEvent(view)))
      states.set(serializeEtcdState(members, Object.fromEntries(messages), remainingBudgets), isTerminal)
    },
  })
  return states
}

describe.runIf(IS_SOAK)(
  'finds the same states and terminal states as a brute-force search, once each up to member renaming',
  () => {
    test.each(
      sampleRows<[string, EtcdModelBounds, number]>(
        [
          ['a write, heartbeats', { ...BASE_BOUNDS, room: 1, writes: 1, beats: 1 }, 1_712],
          ['more messages in flight', { ...BASE_BOUNDS, elections: 1, writes: 1 }, 1_669],
          [
            'a crash with delayed disk syncs',
            { ...BASE_BOUNDS, room: 1, elections: 1, crashes: 1, disks: 'any time' },
            1_677,
          ],
        ],
        1,
      ),
    )('%s', (_, bounds, states) => {
      const { renameParts: __, ...named } = createBoundedEtcdModel(bounds)
      const [ours, bruteForce] = [collectStates(named), enumerateEtcdStates(bounds)]
      expect(ours.size).toBe(states)
      expect(bruteForce.size).toBe(states)
      expect([...bruteForce].filter(([state, isEnd]) => ours.get(state) !== isEnd)).toEqual([])

      const [reduced, reference] = [
        canonicalizeStates(collectStates(createBoundedEtcdModel(bounds))),
        canonicalizeStates(bruteForce),
      ]
      expect(checkModel(createBoundedEtcdModel(bounds)).states).toBe(reference.size)
      expect(reference.size).toBeLessThan(states / 5)
      expect([...reference].filter(([state, isEnd]) => reduced.get(state) !== isEnd)).toEqual([])
    })
  },
)
const canonicalizeStates = (states: ReadonlyMap<string, boolean>): ReadonlyMap<string, boolean> =>
  new Map([...states].map(([state, isEnd]) => [canonicalizeMemberNames(state), isEnd]))

describe.runIf(IS_SOAK)(
  'pruning irrelevant in-flight messages preserves the member states and the number of terminal states',
  () => {
    test.each(
      sampleRows<[string, EtcdModelBounds]>(
        [
          ['one election', { ...BASE_BOUNDS, elections: 2, room: 30 }],
          ['two elections', { ...BASE_BOUNDS, elections: 2, room: 30, terms: 3 }],
        ],
        1,
      ),
    )('%s, with capacity for all in-flight messages', (_, bounds) => {
      const { actions, renameParts: ___, ...rest } = createBoundedEtcdModel(bounds)
      // Removes `until` conditions, which would also wait for the irrelevant messages.
      const unconditionalActs: CompositionalModel['actions'] = (world, address) =>
        actions(world, address).map(({ until: _, ...act }) => act)
      const { isIrrelevant: __, ...withoutPruning } = rest
      const [pruned, unpruned] = [
        collectMemberStates({ ...rest, actions: unconditionalActs }),
        collectMemberStates({ ...withoutPruning, actions: unconditionalActs }),
      ]
      expect(pruned.states).toBeLessThan(unpruned.states / 2)
      expect(pruned.ends).toBe(unpruned.ends)
      expect([...pruned.met].toSorted()).toEqual([...unpruned.met].toSorted())
    })
  },
)

/** Returns the reachable combinations of member states, ignoring in-flight messages. */
function collectMemberStates(assembly: CompositionalModel) {
  const met = new Set<string>()
  const { states, terminalStates } = checkModel(assembly, {
    visit: ({ views }) => met.add(views.map(hashString).join()),
  })
  return { states, ends: terminalStates, met }
}

const REPEATED_ELECTIONS: [string, EtcdModelBounds, object][] = [
  [
    'two election attempts and a crash',
    { ...BASE_BOUNDS, terms: 3, elections: 2, crashes: 1 },
    { states: 24_102, steps: 84_748 },
  ],
  [
    'two election attempts and a write',
    { ...BASE_BOUNDS, terms: 3, elections: 2, writes: 1 },
    { states: 57_831, steps: 201_513 },
  ],
]

test.each<[string, EtcdModelBounds, object]>([
  ['unlimited elections', { ...BASE_BOUNDS, terms: 3 }, { states: 46_517, steps: 169_287 }],
  ['an election and a write', { ...BASE_BOUNDS, writes: 1 }, { states: 27_581, steps: 105_600 }],
  ['an election and a crash', { ...BASE_BOUNDS, crashes: 1 }, { states: 23_492, steps: 90_530 }],
  ...(IS_SOAK ? REPEATED_ELECTIONS : []),
])("raft's guarantees hold in every state: %s", (_, bounds, counts) => {
  expect(checkModel(createBoundedEtcdModel(bounds))).toMatchObject({ ...counts, complete: true, violation: undefined })
})

describe('detects a bug injected into the statechart', () => {
  const isHigherTerm = (context: EtcdMemberContext, request: EtcdEventByType<'MsgVote'>): boolean =>
    request.term > context.term
  test.each<[string, object, EtcdModelBounds, RegExp]>([
    [
      'voting twice in a term',
      { 'vote can be granted': when('MsgVote', () => true) },
      BASE_BOUNDS,
      /^election safety: etcd\/m-\d and etcd\/m-\d both lead in term 2$/,
    ],
    [
      'voting for a candidate that lacks committed entries',
      { 'vote can be granted in a higher term': when('MsgVote', isHigherTerm) },
      { ...BASE_BOUNDS, terms: 3 },
      /^leader completeness|^state machine safety/,
    ],
    [
      'sending a vote before persisting it',
      { 'raft state needs persisting': when(({ log, stable }) => log.last.index > stable) },
      { ...BASE_BOUNDS, crashes: 1 },
      /^election safety/,
    ],
  ])('%s', (_, guards, bounds, pattern) => {
    const { violation } = checkModel(createBoundedEtcdModel(bounds, etcdMachine.provide({ guards })))
    expect(violation?.message).toMatch(pattern)
    expect(violation?.path.length).toBeGreaterThan(5)
  })
})
