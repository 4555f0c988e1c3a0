/** Requests to a Service, and those that are lost while its pods change. */
import type { ScenarioContext } from '#testing/scenario/context'
import { type ContainerFields, deployment, httpProbe, rollingUpdate, service } from '../manifests.ts'
import { deploy, updateImage } from '../steps.ts'
import type { VerdictCase } from '../types.ts'

const sleepBeforeStop = (seconds: number): ContainerFields => ({ lifecycle: { preStop: { sleep: { seconds } } } })

/** Returns how many requests a rolling update loses, at ten requests a second. */
function countLostInRollout(s: ScenarioContext, replicas: number, container: ContainerFields = {}): number {
  deploy(s, deployment({ replicas, ...rollingUpdate(1, 0) }, { readinessProbe: httpProbe(), ...container }), service())
  const requests = s.traffic('http://web', { perSecond: 10 })
  updateImage(s)
  s.kubectl.rolloutStatus('deployment/web')
  s.run('20s')
  return requests.failed
}

export const REQUEST_CASES: readonly VerdictCase[] = [
  {
    name: 'service-answers',
    body(s) {
      deploy(s, deployment(), service())
      s.assert.equal(s.request('http://web').status, 200)
    },
  },
  {
    name: 'service-selector',
    body(s) {
      deploy(s, deployment({ replicas: 1 }), service({ app: 'other' }))
      // Linux may report the refusal only after it has repeated the SYN, which takes the whole default timeout.
      s.assert.equal(s.request('http://web', { timeout: '5s' }).failure?.error, undefined)
    },
  },
  {
    name: 'service-target-port',
    body(s) {
      deploy(s, deployment({ replicas: 1 }), service({ targetPort: 8080 }))
      s.assert.equal(s.request('http://web').failure?.error, undefined)
    },
  },
  {
    name: 'traffic-pre-stop',
    runsAlone: true,
    body(s) {
      s.assert(countLostInRollout(s, 2, sleepBeforeStop(10)) === 0, 'requests were lost')
    },
  },
  {
    name: 'traffic-no-pre-stop',
    runsAlone: true,
    knownDifference: {
      kind: 'race',
      simulated: 'failed',
      reason: 'kube-proxy may remove an endpoint before a request reaches the stopped server.',
    },
    body(s) {
      s.assert(countLostInRollout(s, 2) === 0, 'requests were lost')
    },
  },
  {
    // Two seconds outlast the minimum sync period of kube-proxy.
    name: 'traffic-short-pre-stop',
    runsAlone: true,
    body(s) {
      s.assert(countLostInRollout(s, 4, sleepBeforeStop(2)) === 0, 'requests were lost')
    },
  },
  {
    // Each stopped pod keeps its share of the requests for at most a second.
    name: 'traffic-loss-is-brief',
    runsAlone: true,
    body(s) {
      const lost = countLostInRollout(s, 6)
      s.assert(lost > 0, 'no request was lost')
      s.assert(lost <= 15, 'more than 15 requests were lost')
    },
  },
  {
    // Without a ready endpoint, kube-proxy falls back to those that are terminating but still serving.
    name: 'traffic-to-terminating-pod',
    runsAlone: true,
    body(s) {
      deploy(s, deployment({ replicas: 1 }, { readinessProbe: httpProbe(), ...sleepBeforeStop(20) }), service())
      const requests = s.traffic('http://web', { perSecond: 5 })
      s.kubectl.scale('deployment/web', 0)
      s.run('14s')
      s.assert(requests.succeeded > 0 && requests.failed === 0, 'the terminating pod did not serve every request')
      s.run('16s')
      s.assert(requests.last('4s').succeeded === 0 && requests.failed > 0, 'the stopped pod served a request')
    },
  },
]
