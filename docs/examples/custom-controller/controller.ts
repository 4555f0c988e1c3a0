/** A controller that gives each Lighthouse one keeper pod and reports its state in `status.phase`. */
import { ApiError, defineController, isReady, type Pod } from 'kube-orrery'
import { type Lighthouse, lighthouseResource } from './lighthouse.ts'

/** Whether the pod has neither finished nor been deleted. */
export const isPodActive = ({ metadata, status }: Pod): boolean =>
  metadata.deletionTimestamp === undefined && status?.phase !== 'Succeeded' && status?.phase !== 'Failed'

/** How keeper pods are named. `generated` is the deliberate bug that README.md describes. */
export type PodNamingStrategy = 'generated' | 'fixed'

export const createLighthouseController = (naming: PodNamingStrategy) =>
  defineController<Lighthouse>({
    for: lighthouseResource,
    owns: ['pods'],
    maxConcurrentReconciles: 2,
    reconcile(lighthouse, { client, setControllerReference }) {
      const keepers = client.list('pods', { controlledBy: lighthouse }).filter(isPodActive)
      if (keepers.length === 0) {
        const name = `${lighthouse.metadata.name}-keeper`
        const metadata = naming === 'fixed' ? { name } : { generateName: `${name}-` }
        const spec = { containers: [{ name: 'lamp', image: lighthouse.spec.lamp }] }
        try {
          client.create(setControllerReference({ apiVersion: 'v1', kind: 'Pod', metadata, spec }))
        } catch (error) {
          // The informer cache was stale. The pod's watch event triggers another reconcile.
          if (!(error instanceof ApiError && error.reason === 'AlreadyExists')) throw error
        }
      }
      const phase = keepers.some(isReady) ? 'Lit' : 'Hiring'
      if (phase !== lighthouse.status?.phase) client.updateStatus({ ...lighthouse, status: { phase } })
    },
  })
