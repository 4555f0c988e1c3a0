/**
 * The lifecycle of a target: an endpoint as the controller of a route sees it. The controller follows the
 * EndpointSlices with a delay, so a ready pod may not get requests yet, and a deleted pod may still get them.
 *
 * The delay is constant, although Traefik and OpenShift throttle their updates instead. They apply the first change
 * after a quiet period at once, but in a rollout that is the new pod's readiness. The old pod's removal therefore
 * waits, as it does here.
 *
 * A cloud's load balancer also checks the target's health, from the end of the first delay until the target is removed.
 * A controller without delays or checks starts no such actors. See `targets.ts`.
 */
import { setup } from 'xstate'
import {
  type Address,
  contextFromInput,
  createActionHelpers,
  defineActor,
  type ProtocolEvent,
  type Recipient,
  send,
  spawn,
} from '#actor-model/contract'
import { declareWaits } from '#protocol/causes'
import type { Endpoint } from '#protocol/network'
import type { FailureCause, RouteFailure } from '#protocol/packet'
import type { Backend } from '../backends.ts'
import type { RouteController } from '../controllers/route-controller.ts'
import type {
  CheckChanged,
  CheckResult,
  TargetHealthCheckInput,
  TargetHealthCheckProtocol,
} from '../health-checks/target-health-check.ts'

/** A target with neither field is healthy, or has no health check. */
export interface TargetHealth {
  /** Whether the target's first health check has no result yet. */
  readonly isUnchecked?: boolean | undefined
  /** Why the target is unhealthy. */
  readonly failure?: FailureCause | undefined
}

/** What the proxy knows of a target. */
export interface Target extends TargetHealth {
  readonly endpoint: Endpoint
  readonly state: RouteFailure['targetState']
}

/** A target tells its proxy of each state that it enters. */
export interface TargetChanged extends TargetHealth {
  readonly type: 'target.changed'
  readonly group: string
  readonly state: RouteFailure['targetState'] | 'removed'
}

export interface RouteTargetInput
  extends Pick<RouteController, 'addAfterMs' | 'removeAfterMs'>,
    Pick<Backend, 'routeId' | 'service'> {
  readonly proxy: Recipient<TargetChanged>
  /** The key of the backend in the proxy's table. */
  readonly group: string
  readonly controller: RouteController['id']
  readonly endpoint: Endpoint
  /** Set if the controller checks the health of its targets. */
  readonly health?: Pick<TargetHealthCheckInput, 'check' | 'controllerName' | 'sourceIp' | 'isInitial'> | undefined
}

export interface RouteTargetProtocol {
  readonly machine: 'route-target'
  readonly input: RouteTargetInput
  readonly events: /** Whether the EndpointSlices list the endpoint as ready, or its pod only waits for its readiness gate. */
  { readonly type: 'endpoint.ready' } | { readonly type: 'endpoint.withdrawn' } | CheckChanged | CheckResult
}

const healthCheckActor = defineActor<TargetHealthCheckProtocol, [host: string, process: string, name: string]>(
  'target-health-check',
)
const getHealthCheckAddress = (target: Address) => healthCheckActor.beside(target)

type Context = RouteTargetInput & Pick<TargetHealth, 'failure'>
type Events = ProtocolEvent<RouteTargetProtocol>
const { effect, update, when, delay } = createActionHelpers<Context, Events, RouteTargetProtocol>()

const report = (state: TargetChanged['state']) =>
  effect(({ proxy, group, failure }) => send(proxy, { type: 'target.changed', group, state, failure }))

export const routeTargetMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as RouteTargetInput },
  delays: {
    'add delay': delay(({ addAfterMs }) => addAfterMs),
    'remove delay': delay(({ removeAfterMs }) => removeAfterMs),
  },
  guards: {
    'target has no add delay': when(({ addAfterMs }) => addAfterMs === 0),
    'target has no health check': when(({ health }) => health === undefined),
    'target is healthy': when('check.result', (_, { failure }) => failure === undefined),
    'target was healthy': when(({ failure }) => failure === undefined),
  },
  actions: {
    'start health check': effect(({ health, endpoint, routeId, proxy, group, addAfterMs }, _, { self }) => {
      if (health === undefined) return []
      const start = spawn(getHealthCheckAddress(self), 'target-health-check', {
        ...health,
        endpoint,
        routeId,
        target: self,
      })
      // Without a delay, the proxy has known this from the start.
      if (addAfterMs === 0) return start
      return [start, send(proxy, { type: 'target.changed', group, state: 'in-use', isUnchecked: true })]
    }),
    'store check': update('check.changed', ({ health }, { check }) => ({ health: health && { ...health, check } })),
    'pass check on': effect('check.changed', (_, event, { self }) => send(getHealthCheckAddress(self), event)),
    'store health': update('check.result', (_, { failure }) => ({ failure })),
    'start sending requests': report('in-use'),
    'report failed check': report('in-use'),
    'keep sending requests': report('removing'),
    'stop sending requests': report('removed'),
  },
}).createMachine({
  id: 'route-target',
  description:
    "Follows one endpoint of a route's backend, as late as the route's controller does, and with its health.",
  context: contextFromInput((input: RouteTargetInput): Context => input),
  initial: 'adding',
  on: { 'check.changed': { actions: 'pass check on' } },
  states: {
    adding: {
      description: 'The pod is ready, but gets no requests yet.',
      always: { guard: 'target has no add delay', target: 'checking' },
      after: { 'add delay': 'checking' },
      on: { 'endpoint.withdrawn': 'removed', 'check.changed': { actions: 'store check' } },
    },
    checking: {
      description: "A cloud's load balancer waits for the result of its first health check.",
      entry: 'start health check',
      always: { guard: 'target has no health check', target: 'inUse' },
      on: {
        'check.result': [
          { guard: 'target is healthy', target: 'inUse' },
          { target: 'unhealthy', actions: 'store health' },
        ],
        'endpoint.withdrawn': 'removed',
      },
    },
    inUse: {
      description: 'The pod is ready, and gets requests.',
      tags: 'at rest',
      entry: 'start sending requests',
      on: { 'endpoint.withdrawn': 'removing', 'check.result': { target: 'unhealthy', actions: 'store health' } },
    },
    unhealthy: {
      description: 'The pod fails the health check. It gets requests only from an ALB that has no healthy target.',
      tags: 'at rest',
      entry: 'report failed check',
      on: {
        'check.result': [
          { guard: 'target is healthy', target: 'inUse', actions: 'store health' },
          { actions: ['store health', 'report failed check'] },
        ],
        'endpoint.withdrawn': 'removing',
      },
    },
    removing: {
      description: 'The pod is terminating or not ready, but still gets requests if its health checks have passed.',
      entry: 'keep sending requests',
      after: { 'remove delay': 'removed' },
      on: {
        'endpoint.ready': [{ guard: 'target was healthy', target: 'inUse' }, { target: 'unhealthy' }],
        'check.result': { actions: ['store health', 'keep sending requests'] },
      },
    },
    removed: { type: 'final', entry: 'stop sending requests' },
  },
  meta: {
    ...declareWaits({
      'add delay': "the route's delay before it uses a new pod",
      'remove delay': "the route's delay before it drops a pod",
    }),
    slide: {
      title: "How a route's controller follows a pod",
      states: {
        adding: 'Being added: the pod is ready, but gets no requests yet',
        inUse: 'In use: the pod gets requests, unless it fails a health check',
        removing: 'Being removed: the pod still gets requests, even if it has stopped',
        removed: 'Removed: the pod gets no new requests',
      },
      owns: { adding: ['checking'], inUse: ['unhealthy'] },
      arrows: {
        'adding > inUse': "after the controller's delay",
        'inUse > removing': 'the pod is deleted or not ready',
        'removing > removed': "after the controller's delay",
        'removing > inUse': 'the pod is ready again',
        'adding > removed': 'the pod is deleted or not ready',
      },
    },
  },
})
