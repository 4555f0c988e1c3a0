import { expect, test } from 'vitest'
import type { Pod } from '#protocol/objects'
import type { RouteFailure } from '#protocol/packet'
import { describePreStopProblem, describeUnusedPods } from '#runtime/inspection/explanations/route-delays'

const route = (controller: string, removeAfterMs: number, targetState: RouteFailure['targetState'] = 'removing') => ({
  controller,
  targetState,
  port: 8080,
  addAfterMs: 0,
  removeAfterMs,
})
const ALB = { ...route('alb', 8_000), addAfterMs: 15_000 }
const UNGATED = { ...ALB, readinessGateLabels: ['a.io/gate'] }
const GATED = { ...ALB, hasReadinessGate: true } as const
const SCRIPT = { lifecycle: { preStop: { exec: { command: ['/app/drain.sh'] } } } }
const sleep = (seconds: number) => ({ lifecycle: { preStop: { sleep: { seconds } } } })
const pod = (server: object, spec: object = {}, ...others: object[]) =>
  ({
    metadata: { namespace: 'shop' },
    spec: { containers: [...others, { name: 'main', ports: [{ containerPort: 8080 }], ...server }], ...spec },
  }) as Pod

test.each<[string, Pod, RouteFailure | undefined, RegExp]>([
  ['no route', pod({}), undefined, /^web has no preStop hook.*seconds: 5 .* to its container$/],
  ['a delay of 5s', pod({}), route('openshift', 5_000), /seconds: 7 /],
  ['a request just before the removal', pod({}), route('alb', 8_000, 'in-use'), /seconds: 10 .*AWS advises/],
  ['a delay above the advice', pod({}), route('alb', 20_000), /seconds: 22 /],
  ['a pause above the grace period', pod({}), route('gke', 15_000), /seconds: 120 .*GracePeriodSeconds: 210.*Google/],
  [
    'a grace period below the advice',
    pod(sleep(120), { terminationGracePeriodSeconds: 9 }),
    route('gke', 15_000),
    /: 210\. Google/,
  ],
  ['neither pause nor gate', pod({}), UNGATED, /seconds: 10 .*label a\.io\/gate: enabled on Namespace shop\. AWS/],
  ['a short pause and no gate', pod(sleep(5)), UNGATED, /only 5s.*label a\.io\/gate/],
  ['a gate and no pause', pod({}), GATED, /to its container\. AWS/],
  ['a script', pod(SCRIPT), route('traefik', 2_000), /assumed that it does not pause.*Unless the real hook/],
  ['a short pause', pod(sleep(5)), route('alb', 8_000), /pauses for only 5s, but an AWS ALB .* another 8s/],
  ['a short grace period', pod(sleep(10), { terminationGracePeriodSeconds: 3 }), route('alb', 8_000), /after 3s.*: 40/],
  ['a hook on another container', pod({}, {}, sleep(10)), route('traefik', 2_000), /^Container main of web has no/],
])('the advice for %s', (_, stopped, failure, expected) => {
  expect(describePreStopProblem('web', stopped, failure)).toMatch(expected)
})

test.each([
  ['is long enough', pod(sleep(10)), route('alb', 8_000)],
  ['ended while the pod was in use', pod(sleep(1)), route('alb', 8_000, 'in-use')],
  ['is behind no route', pod(sleep(1)), undefined],
])('a pause that %s is not blamed', (_, stopped, failure) => {
  expect(describePreStopProblem('web', stopped, failure)).toBeUndefined()
})

test.each<[string, RouteFailure, RegExp]>([
  ['an ALB without a gate', UNGATED, /a\.io\/gate: enabled on Namespace shop\. /],
  ['an ALB of either kind', { ...ALB, readinessGateLabels: ['a', 'b'] }, /label a: .*Auto Mode, the label is b/],
  ['an ALB with a gate', GATED, /only makes a rollout wait.*maxUnavailable: 0$/],
  [
    'Application Gateway',
    { ...route('application-gateway', 0), addAfterMs: 30_000 },
    /minReadySeconds: 32.*evicted, run more replicas/,
  ],
])('the cure for the add delay of %s', (_, failure, expected) => {
  expect(describeUnusedPods(failure, 'shop')).toMatch(expected)
})
