import { expect, test } from 'vitest'
import type { Pod } from '#protocol/objects'
import type { RouteFailure } from '#protocol/packet'
import { describePreStopProblem, describeUnusedPods } from '#runtime/inspection/explanations/route-delays'

const route = (controller: string, removeAfterMs: number, targetState: RouteFailure['targetState'] = 'removing') => ({
  controller,
  targetState,
  port: 8080,
  addAfterMs: 30_000,
  removeAfterMs,
})
const sleep = (seconds: number) => ({ lifecycle: { preStop: { sleep: { seconds } } } })
const pod = (server: object, spec: object = {}, ...others: object[]) =>
  ({ spec: { containers: [...others, { name: 'main', ports: [{ containerPort: 8080 }], ...server }], ...spec } }) as Pod

test.each<[string, Pod, RouteFailure | undefined, RegExp]>([
  ['no route', pod({}), undefined, /^web has no preStop hook.*seconds: 5 .* to its container$/],
  ['a delay of 5s', pod({}), route('openshift', 5_000), /seconds: 7 /],
  ['a request just before the removal', pod({}), route('alb', 8_000, 'in-use'), /seconds: 10 .*AWS advises/],
  ['a delay above the advice', pod({}), route('alb', 20_000), /seconds: 22 /],
  ['a pause above the grace period', pod({}), route('gke', 15_000), /seconds: 120 .*GracePeriodSeconds: 150.*Google/],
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

test.each([
  ['alb', /pod-readiness-gate-inject: enabled on Namespace shop/],
  ['application-gateway', /minReadySeconds: 32/],
])('the cure for the add delay of %s', (controller, expected) => {
  expect(describeUnusedPods(route(controller, 0, 'adding'), 'shop')).toMatch(expected)
})
