/** ConfigMaps in volumes and in the environment. */
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { configMap, deployment, IDLE, pod, shell } from '../manifests.ts'
import { deploy, expectRollout, findContainerStatus, isRunning, listEventReasons, waitUntil } from '../steps.ts'
import type { VerdictCase } from '../types.ts'

const OLD_SETTINGS = configMap({ MODE: 'old' })
const NEW_SETTINGS = configMap({ MODE: 'new' })
const VOLUME = { volumes: [{ name: 'settings', configMap: { name: 'settings' } }] }
const AS_DIRECTORY = { volumeMounts: [{ name: 'settings', mountPath: '/etc/app' }] }
const AS_FILE = { volumeMounts: [{ name: 'settings', mountPath: '/etc/MODE', subPath: 'MODE' }] }
const AS_ENVIRONMENT = { envFrom: [{ configMapRef: { name: 'settings' } }] }

/** Makes the kubelet sync the pod, and returns the files of its volume. */
function syncAndListFiles(s: ScenarioContext, annotation: string): string {
  s.run('2s')
  s.kubectl(`annotate pod/app ${annotation}=true`)
  s.run('6s')
  return s.exec('app', 'ls /etc/app').stdout
}

export const CONFIGURATION_CASES: readonly VerdictCase[] = [
  {
    name: 'config-volume',
    body(s) {
      deploy(s, OLD_SETTINGS, pod(shell(IDLE, AS_DIRECTORY), VOLUME))
      s.apply(NEW_SETTINGS)
      s.run('100s')
      s.assert.equal(s.exec('app', 'cat /etc/app/MODE').stdout, 'new')
    },
  },
  {
    name: 'config-subpath',
    body(s) {
      deploy(s, OLD_SETTINGS, pod(shell(IDLE, AS_FILE), VOLUME))
      s.apply(NEW_SETTINGS)
      s.run('100s')
      s.assert.equal(s.exec('app', 'cat /etc/MODE').stdout, 'new')
    },
  },
  {
    name: 'config-env-restart',
    body(s) {
      deploy(s, OLD_SETTINGS, deployment({ replicas: 1 }, shell(IDLE, AS_ENVIRONMENT)))
      s.apply(NEW_SETTINGS)
      s.kubectl.rolloutRestart('deployment/web')
      expectRollout(s)
      s.assert.equal(s.exec('deployment/web', 'echo $MODE').stdout, 'new\n')
    },
  },
  {
    name: 'config-arrives-late',
    body(s) {
      s.apply(deployment({ replicas: 1 }, shell(IDLE, AS_ENVIRONMENT)))
      s.run('20s')
      s.assert.equal(s.deployment('web').readyReplicas, 0)
      deploy(s, OLD_SETTINGS)
    },
  },
  {
    // An optional volume is filled and emptied only when the pod is synced, which any annotation brings about.
    name: 'config-follows-pod-sync',
    body(s) {
      const volumes = [{ name: 'settings', configMap: { name: 'settings', optional: true } }]
      s.apply(pod(shell(IDLE, AS_DIRECTORY), { volumes }))
      waitUntil(s, isRunning)
      s.run('10s')
      s.apply(OLD_SETTINGS)
      s.run('15s')
      const beforeSync = s.exec('app', 'ls /etc/app').stdout
      const afterSync = syncAndListFiles(s, 'created')
      s.kubectl.delete('configmap/settings')
      s.assert.deepEqual([beforeSync, afterSync, syncAndListFiles(s, 'deleted')], ['', 'MODE\n', ''])
    },
  },
  {
    // A restart of the container alone renews both its environment and a file that is mounted with subPath.
    name: 'config-after-container-restart',
    body(s) {
      const container = shell('until [ -f /tmp/exit ]; do sleep 1; done', { ...AS_FILE, ...AS_ENVIRONMENT })
      s.apply([OLD_SETTINGS, pod(container, VOLUME)])
      waitUntil(s, isRunning)
      s.apply(NEW_SETTINGS)
      s.run('100s')
      s.exec('app', 'touch /tmp/exit')
      waitUntil(s, (c) => c.pod('app').restarts === 1 && isRunning(c))
      s.assert.equal(s.exec('app', 'echo $MODE; cat /etc/MODE').stdout, 'new\nnew')
    },
  },
  {
    // A volume that names a missing key keeps the pod from starting, until the key appears.
    name: 'config-key-arrives-late',
    body(s) {
      const volumes = [{ name: 'settings', configMap: { name: 'settings', items: [{ key: 'LEVEL', path: 'level' }] } }]
      s.apply([OLD_SETTINGS, pod(shell(IDLE, AS_DIRECTORY), { volumes })])
      s.run('12s')
      s.assert.deepEqual(
        [findContainerStatus(s)?.state?.waiting?.reason, listEventReasons(s, /Failed/)],
        ['ContainerCreating', ['FailedMount']],
      )
      s.apply(configMap({ MODE: 'old', LEVEL: 'debug' }))
      waitUntil(s, isRunning)
      s.assert.equal(s.exec('app', 'ls /etc/app; cat /etc/app/level').stdout, 'level\ndebug')
    },
  },
  {
    // A running container keeps its files when the ConfigMap is deleted, and even restarts with them.
    name: 'config-deleted-while-mounted',
    body(s) {
      s.apply([OLD_SETTINGS, pod(shell('until [ -f /tmp/exit ]; do sleep 1; done', AS_DIRECTORY), VOLUME)])
      waitUntil(s, isRunning)
      s.kubectl.delete('configmap/settings')
      const files = syncAndListFiles(s, 'deleted')
      s.exec('app', 'touch /tmp/exit')
      s.run('20s')
      s.assert.deepEqual(
        [files, s.pod('app').restarts, isRunning(s), listEventReasons(s, /Failed/)],
        ['MODE\n', 1, true, ['FailedMount']],
      )
    },
  },
  {
    // The kubelet stops watching an immutable ConfigMap, so a running pod never sees its replacement.
    name: 'config-immutable-replaced',
    body(s) {
      s.apply([{ ...OLD_SETTINGS, immutable: true }, pod(shell(IDLE, AS_DIRECTORY), VOLUME)])
      waitUntil(s, isRunning)
      s.run('5s')
      s.kubectl.delete('configmap/settings')
      s.apply(NEW_SETTINGS)
      syncAndListFiles(s, 'replaced')
      s.assert.equal(s.exec('app', 'cat /etc/app/MODE').stdout, 'old')
    },
  },
]
