/** In-place resizing of pods, as Kubernetes 1.34 does it. */
import type { PodSpec, ResourceRequirements } from 'kubernetes-types/core/v1.js'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { IDLE, pod, shell, sidecar } from '../manifests.ts'
import {
  findContainerStatus,
  findPodCondition,
  getObservedGeneration,
  isRunning,
  listEventReasons,
  waitUntil,
} from '../steps.ts'
import type { VerdictCase } from '../types.ts'

const RESOURCES = { requests: { cpu: '20m', memory: '32Mi' }, limits: { memory: '128Mi' } }

function start(s: ScenarioContext, manifest = pod(shell(IDLE, { resources: RESOURCES }))): void {
  s.apply(manifest)
  waitUntil(s, (c) => c.pod('app').ready)
}

/** Patches the pod, and gives the kubelet time to act. */
function resize(s: ScenarioContext, spec: Partial<PodSpec>): void {
  s.kubectl(['patch', 'pod/app', '--subresource=resize', '--patch', JSON.stringify({ spec })])
  s.run('15s')
}

function resizeMain(s: ScenarioContext, resources: ResourceRequirements): void {
  resize(s, { containers: [{ name: 'main', resources }] })
}

export const RESIZE_CASES: readonly VerdictCase[] = [
  {
    // Even a lower memory limit needs no restart.
    name: 'resize-in-place',
    body(s) {
      start(s)
      resizeMain(s, { requests: { cpu: '50m' }, limits: { memory: '64Mi' } })
      const status = findContainerStatus(s)
      s.assert.deepEqual(
        [status?.restartCount, status?.allocatedResources?.['cpu'], status?.resources?.limits?.['memory']],
        [0, '50m', '64Mi'],
      )
      s.assert.deepEqual(
        [findPodCondition(s, 'PodResizeInProgress')?.status, getObservedGeneration(s)],
        [undefined, '2'],
      )
      s.assert.deepEqual(listEventReasons(s, /Resize/), ['ResizeCompleted'])
    },
  },
  {
    // Only the resource with the policy restarts the container, and repeated resizes build up no back-off.
    name: 'resize-restarts',
    body(s) {
      const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }]
      const env = [{ name: 'LIMIT', valueFrom: { resourceFieldRef: { resource: 'limits.memory', divisor: '1Mi' } } }]
      start(s, pod(shell(IDLE, { resources: RESOURCES, resizePolicy, env })))
      resizeMain(s, { requests: { cpu: '50m' } })
      s.assert.equal(s.pod('app').restarts, 0)
      for (const memory of ['140Mi', '150Mi', '160Mi', '170Mi']) resizeMain(s, { limits: { memory } })
      s.assert.deepEqual([s.pod('app').restarts, isRunning(s)], [4, true])
      s.assert.equal(s.exec('app', 'echo $LIMIT').stdout, '170\n')
    },
  },
  {
    // No part of an infeasible resize is applied, and reverting it clears the condition. Neither has an Event.
    name: 'resize-infeasible',
    body(s) {
      start(s)
      resizeMain(s, { requests: { cpu: '1000' }, limits: { memory: '256Mi' } })
      const resources = findContainerStatus(s)?.resources
      s.assert.deepEqual(
        [findPodCondition(s, 'PodResizePending')?.reason, resources?.requests?.['cpu'], resources?.limits?.['memory']],
        ['Infeasible', '20m', '128Mi'],
      )
      resizeMain(s, RESOURCES)
      s.assert.deepEqual([findPodCondition(s, 'PodResizePending')?.reason, getObservedGeneration(s)], [undefined, '3'])
      s.assert.deepEqual(listEventReasons(s, /Resize/), [])
    },
  },
  {
    // A sidecar is resized in place too, and the downward API shows its new limit.
    name: 'resize-sidecar',
    body(s) {
      const resourceFieldRef = { containerName: 'proxy', resource: 'limits.memory', divisor: '1Mi' }
      const volumes = [{ name: 'info', downwardAPI: { items: [{ path: 'limit', resourceFieldRef }] } }]
      const main = shell(IDLE, { volumeMounts: [{ name: 'info', mountPath: '/info' }] })
      start(s, pod(main, { initContainers: [sidecar('proxy', IDLE, { resources: RESOURCES })], volumes }))
      resize(s, { initContainers: [{ name: 'proxy', resources: { limits: { memory: '200Mi' } } }] })
      const status = findContainerStatus(s, 'proxy')
      s.assert.deepEqual(
        [status?.restartCount, status?.resources?.limits?.['memory'], s.exec('app', 'cat /info/limit').stdout],
        [0, '200Mi', '200'],
      )
    },
  },
  {
    // A resize may not change the QoS class, remove a limit, or go through the pod itself.
    name: 'resize-refused',
    body(s) {
      start(s)
      const attempt = (resources: object, ...flags: string[]): number => {
        const patch = JSON.stringify({ spec: { containers: [{ name: 'main', resources }] } })
        return s.kubectl.attempt(['patch', 'pod/app', '--patch', patch, ...flags]).exitCode
      }
      const guaranteed = { cpu: '20m', memory: '128Mi' }
      s.assert.deepEqual(
        [
          attempt({ requests: guaranteed, limits: guaranteed }, '--subresource=resize'),
          attempt({ limits: { memory: null } }, '--subresource=resize'),
          attempt({ requests: { cpu: '30m' } }),
          attempt({ limits: { cpu: '500m' } }, '--subresource=resize'),
        ],
        [1, 1, 1, 0],
      )
    },
  },
  {
    // A pod that is still initializing starts its container with the new size.
    name: 'resize-during-init',
    body(s) {
      const initContainers = [shell('sleep 25', { name: 'init' })]
      s.apply(pod(shell(IDLE, { resources: RESOURCES }), { initContainers }))
      waitUntil(s, (c) => isRunning(c, 'init'))
      resizeMain(s, { limits: { memory: '200Mi' } })
      waitUntil(s, (c) => c.pod('app').ready)
      s.run('5s')
      const status = findContainerStatus(s)
      s.assert.deepEqual(
        [
          status?.restartCount,
          status?.resources?.limits?.['memory'],
          findPodCondition(s, 'PodResizeInProgress')?.status,
        ],
        [0, '200Mi', undefined],
      )
    },
  },
]
