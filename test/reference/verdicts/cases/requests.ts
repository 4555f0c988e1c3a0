/** Requests to a Service, and those that are lost while its pods change. */
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { type ContainerFields, deployment, httpProbe, IDLE, rollingUpdate, service, shell } from '../manifests.ts'
import { deploy, getFirstPodName, updateImage, waitUntil } from '../steps.ts'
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
      s.assert.equal(s.request('http://web').failure?.error, undefined)
    },
  },
  {
    // Linux reports the refusal only after it has sent the SYN again.
    name: 'service-refuses-late',
    body(s) {
      s.apply(service())
      s.run('5s')
      const { failure, durationMs } = s.request('http://web', { timeout: '5s' })
      s.assert.deepEqual([failure?.error, Math.floor(durationMs / 1_000)], ['refused', 1])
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
  {
    // A pod that is ready before it listens loses the requests that it is given.
    name: 'traffic-without-readiness-probe',
    runsAlone: true,
    body(s) {
      const server = shell(`sleep 10; mkdir -p /www; echo ok > /www/index.html; httpd -p 80 -h /www; ${IDLE}`)
      s.apply([deployment({ replicas: 1 }, server), service()])
      waitUntil(s, (c) => c.deployment('web').availableReplicas === 1)
      s.run('15s')
      const requests = s.traffic('http://web', { perSecond: 10 })
      s.kubectl.scale('deployment/web', 2)
      s.run('20s')
      s.assert.equal(requests.outages[0]?.error, 'refused')
      s.assert(requests.failed > 20 && requests.failed < 70, 'not about half of the requests of ten seconds were lost')
      s.assert.equal(requests.last('4s').failed, 0)
    },
  },
  {
    // A pod that loses the Service's label leaves it without losing a request, and is replaced.
    name: 'traffic-relabelled-pod',
    runsAlone: true,
    body(s) {
      s.apply([deployment({}, { readinessProbe: httpProbe() }), service()])
      waitUntil(s, (c) => c.deployment('web').availableReplicas === 2)
      s.run('5s')
      const requests = s.traffic('http://web', { perSecond: 10 })
      s.kubectl(`label pod/${getFirstPodName(s)} app-`)
      s.run('15s')
      s.assert.deepEqual([requests.failed, requests.succeeded > 100, s.get('pods').length], [0, true, 3])
    },
  },
]
