/** Runs a real control plane on the loopback interface, with one Node and a stand-in for its kubelet. */
import { setTimeout as sleep } from 'node:timers/promises'
import { CoreV1Api } from '@kubernetes/client-node'
import { explainUnavailable, isIsolated, runIsolated, startRealApiServer } from '../support/real-kubernetes.ts'
import type { SoakTotals } from './outcome.ts'

/**
 * Returns whether this process can start the programs of `release`. Otherwise it prints why they are skipped, or runs
 * that part of the soak in a loopback-only namespace and counts the result.
 */
export function canRunHere(totals: SoakTotals, release: string, args: readonly string[], programs?: string[]): boolean {
  const reason = explainUnavailable(release, programs)
  if (reason !== undefined) console.log(`SKIPPED on real Kubernetes ${release}: ${reason}`)
  else if (isIsolated()) return true
  else totals[runIsolated([...process.argv.slice(1), ...args]) === 0 ? 'passed' : 'failed']++
  return false
}

/** Calls `use` with the path of a kubeconfig, and then stops the control plane. */
export async function withRealControlPlane(release: string, use: (kubeconfig: string) => Promise<void>): Promise<void> {
  const server = await startRealApiServer(release, { flags: ['--disable-admission-plugins=TaintNodesByCondition'] })
  const controller = new AbortController()
  try {
    const api = server.config.makeApiClient(CoreV1Api)
    await api.createNode({
      body: { metadata: { name: 'node-1' }, status: { capacity: { cpu: '4', memory: '8Gi', pods: '110' } } },
    })
    server.startComponent('kube-controller-manager', ['--controllers=*,-nodelifecycle'])
    server.startComponent('kube-scheduler')
    await Promise.race([use(server.kubeconfig), actAsKubelet(api, controller.signal)])
  } finally {
    controller.abort()
    server.stop()
  }
}

/** Reports bound pods as ready unless their registry cannot exist, and confirms deletions. */
async function actAsKubelet(api: CoreV1Api, signal: AbortSignal): Promise<void> {
  const ignoreRace = (error: { code?: number }): void => {
    if (error.code !== 404 && error.code !== 409) throw error
  }
  while (!signal.aborted) {
    for (const pod of (await api.listPodForAllNamespaces({ fieldSelector: 'spec.nodeName=node-1' })).items) {
      const { name = '', namespace = '', deletionTimestamp } = pod.metadata ?? {}
      if (deletionTimestamp) await api.deleteNamespacedPod({ name, namespace, gracePeriodSeconds: 0 }).catch(ignoreRace)
      else if (pod.status?.phase === 'Pending' && !pod.spec?.containers[0]?.image?.includes('.invalid/')) {
        const status = { ...pod.status, phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
        await api.replaceNamespacedPodStatus({ name, namespace, body: { ...pod, status } }).catch(ignoreRace)
      }
    }
    await sleep(300)
  }
}
