/** Tells from their Leases whether the controller manager and the scheduler have run throughout a test. */
import type { Lease } from '#protocol/objects'
import type { ApiClient } from './api-client.ts'
import { poll } from './waiting.ts'

const LEASES_PATH = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases'
const COMPONENTS = ['kube-controller-manager', 'kube-scheduler']

/** A component that elects no leader has no Lease, and so is left out. */
export async function listLeaderLeases(api: ApiClient): Promise<Lease[]> {
  const { items } = await api.retry(() => api.get<{ items: Lease[] }>(LEASES_PATH))
  return items.filter(({ metadata }) => COMPONENTS.includes(metadata.name))
}

/**
 * Waits until the holder of `initial` renews it once more, which it does every two seconds by default. A leader exits
 * when it cannot renew, and each process has its own identity, so that holder has been leading all the time.
 */
export async function confirmLeader(api: ApiClient, initial: Lease): Promise<void> {
  const { name } = initial.metadata
  const readSpec = async () => (await api.retry(() => api.get<Lease>(`${LEASES_PATH}/${name}`))).spec
  const createError = (problem: string): Error =>
    new Error(
      `${name} ${problem}, so the cluster may have done no work for part of the test. Check ${name}, and run the test again.`,
    )
  const before = await readSpec()
  const isRenewed = async (): Promise<boolean> => {
    const spec = await readSpec()
    if (spec?.holderIdentity !== initial.spec?.holderIdentity) throw createError('has lost its leader during the test')
    // The cluster's clock may differ from ours, so only a change counts.
    return spec?.renewTime !== before?.renewTime
  }
  const limitMs = Math.min(api.options.timeoutMs, (before?.leaseDurationSeconds ?? Infinity) * 1_000)
  if (!(await poll(isRenewed, limitMs))) throw createError('does not renew its Lease in kube-system')
}
