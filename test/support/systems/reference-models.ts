/**
 * Hand-written models of the sample actor systems and a naive search, independent of the runtime. The runtime's
 * explorer must find the same number of states.
 */
type Json = string | number | boolean | null | readonly Json[] | { readonly [field: string]: Json }

/** An initial state and a successor function. */
export interface ReferenceModel<S extends Json> {
  readonly start: S
  next(state: S): readonly S[]
}

export function countReachableStates<S extends Json>({
  start,
  next,
}: ReferenceModel<S>): { states: number; terminalStates: number } {
  const visited = new Set([JSON.stringify(start)])
  let ends = 0
  for (let frontier = [start]; frontier.length > 0;) {
    const nextFrontier: S[] = []
    for (const state of frontier) {
      const after = next(state)
      if (after.length === 0) ends++
      for (const successor of after) {
        const text = JSON.stringify(successor)
        if (!visited.has(text)) {
          visited.add(text)
          nextFrontier.push(successor)
        }
      }
    }
    frontier = nextFrontier
  }
  return { states: visited.size, terminalStates: ends }
}

/** Calls are identified by attempt number. `open` is the attempt whose response is still accepted. */
type Request = {
  readonly client: 'waiting' | 'succeeded' | 'failed'
  readonly tries: number
  readonly open: number
  readonly answers: number
  readonly requests: readonly number[]
  readonly responses: readonly number[]
}
export const requestReferenceModel: ReferenceModel<Request> = {
  start: { client: 'waiting', tries: 1, open: 1, answers: 0, requests: [1], responses: [] },
  next: (state) => {
    const after: Request[] = []
    const [request, ...otherRequests] = state.requests
    if (request !== undefined)
      after.push({
        ...state,
        requests: otherRequests,
        answers: state.answers + 1,
        responses: [...state.responses, request],
      })
    const [response, ...otherResponses] = state.responses
    if (response !== undefined) {
      const isAccepted = state.client === 'waiting' && response === state.open
      after.push({ ...state, responses: otherResponses, ...(isAccepted ? { client: 'succeeded', open: 0 } : {}) })
    }
    if (state.client === 'waiting' && state.tries < 2)
      after.push({
        ...state,
        tries: state.tries + 1,
        open: state.tries + 1,
        requests: [...state.requests, state.tries + 1],
      })
    else if (state.client === 'waiting') after.push({ ...state, client: 'failed' })
    return after
  },
}

type Contender = {
  readonly is: 'acquiring' | 'waiting' | 'leading'
  readonly out: readonly string[]
  readonly in: readonly boolean[]
}
type Lease = { readonly holder: string; readonly a: Contender; readonly b: Contender }
const INITIAL_CONTENDER: Contender = { is: 'acquiring', out: ['wanted'], in: [] }
export const leaseReferenceModel: ReferenceModel<Lease> = {
  start: { holder: '', a: INITIAL_CONTENDER, b: INITIAL_CONTENDER },
  next: (state) => (['a', 'b'] as const).flatMap((name) => listContenderSteps(state, name)),
}

function listContenderSteps(state: Lease, name: 'a' | 'b'): Lease[] {
  const contender = state[name]
  const after: Lease[] = []
  const [message, ...rest] = contender.out
  if (message === 'wanted') {
    const granted = state.holder === ''
    after.push({
      ...state,
      holder: granted ? name : state.holder,
      [name]: { ...contender, out: rest, in: [...contender.in, granted] },
    })
  } else if (message === 'returned') after.push({ ...state, holder: '', [name]: { ...contender, out: rest } })
  const [granted, ...later] = contender.in
  if (granted !== undefined)
    after.push({ ...state, [name]: { ...contender, in: later, is: granted ? 'leading' : 'waiting' } })
  if (contender.is === 'waiting')
    after.push({ ...state, [name]: { ...contender, is: 'acquiring', out: [...contender.out, 'wanted'] } })
  if (contender.is === 'leading')
    after.push({ ...state, [name]: { ...contender, is: 'waiting', out: [...contender.out, 'returned'] } })
  return after
}

/**
 * `power` is `off` until the health check makes the outage `known`. The check fails any unanswered call made before it.
 * Later calls fail to connect.
 */
type Counter = {
  readonly client: 'waiting' | 'succeeded' | 'disconnected'
  readonly acknowledged: number
  readonly count: number
  readonly durable: number
  readonly server: 'idle' | 'syncing' | 'gone'
  readonly out: boolean
  readonly in: boolean
  readonly power: 'on' | 'off' | 'known'
  /** The failures that the health check will report. They move to `dueNotices` when it fires. */
  readonly pendingNotices: readonly ('open' | 'answered')[]
  readonly dueNotices: readonly ('open' | 'answered' | 'refused')[]
  readonly connecting: boolean
}
const START: Counter = {
  client: 'waiting',
  acknowledged: 0,
  count: 0,
  durable: 0,
  server: 'idle',
  out: true,
  in: false,
  power: 'on',
  pendingNotices: [],
  dueNotices: [],
  connecting: false,
}
/**
 * @param writeSurvives Whether the one unsynced write survives the power loss. The runtime derives this from the seed.
 */
export const createCounterReferenceModel = (writeSurvives: boolean): ReferenceModel<Counter> => ({
  start: START,
  next: (state) =>
    state.dueNotices.length > 0
      ? [deliverNotice(state)]
      : [
          ...deliverResponse(state),
          ...listServerSteps(state),
          ...listPowerSteps(state, writeSurvives),
          ...timeOutConnect(state),
        ],
})

function deliverResponse(state: Counter): Counter[] {
  if (!state.in) return []
  if (state.client === 'disconnected') return [{ ...state, in: false }]
  const acknowledged = state.acknowledged + 1
  const orphans = state.pendingNotices.map(() => 'answered' as const)
  const after: Counter = { ...state, in: false, acknowledged, pendingNotices: orphans }
  return [acknowledged === 2 ? { ...after, client: 'succeeded' } : { ...after, out: true }]
}

function listServerSteps(state: Counter): Counter[] {
  const arrived = { ...state, out: false }
  const on = state.power === 'on'
  const written: Counter = on ? { ...arrived, server: 'syncing', count: state.count + 1 } : reachPoweredOffHost(arrived)
  const synced: Counter = { ...state, server: 'idle', durable: state.count, in: true }
  return [...(state.out ? [written] : []), ...(state.server === 'syncing' ? [synced] : [])]
}

function reachPoweredOffHost(state: Counter): Counter {
  if (state.client !== 'waiting' || state.pendingNotices.includes('open')) return state
  return state.power === 'known'
    ? { ...state, connecting: true }
    : { ...state, pendingNotices: [...state.pendingNotices, 'open'] }
}

function listPowerSteps(state: Counter, writeSurvives: boolean): Counter[] {
  if (state.power === 'known') return []
  if (state.power === 'off') return [{ ...state, power: 'known', pendingNotices: [], dueNotices: state.pendingNotices }]
  const safe = writeSurvives ? state.count : state.durable
  return [
    {
      ...state,
      power: 'off',
      server: 'gone',
      count: safe,
      durable: safe,
      pendingNotices: state.client === 'waiting' ? ['open'] : [],
    },
  ]
}

const timeOutConnect = (state: Counter): Counter[] =>
  state.connecting ? [{ ...state, connecting: false, dueNotices: ['refused'] }] : []

const deliverNotice = (state: Counter): Counter => ({
  ...state,
  dueNotices: state.dueNotices.slice(1),
  client: state.dueNotices[0] === 'answered' ? state.client : 'disconnected',
})
