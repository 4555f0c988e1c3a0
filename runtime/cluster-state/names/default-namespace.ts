/** The namespace of names and objects that give none, like the namespace of a kubeconfig's context. */
import { findContextNamespace, getKubeconfigRevision } from '#machines/kubectl/kubeconfig'
import type { ActorSystem } from '#runtime/actor-system/actor-system'

type Notes = Pick<ActorSystem, 'notes'>

const TOPIC = 'context'
const KEY = 'namespace'

/** The namespace is a recorded operation and no stored option, so forks and replays have it without booting anew. */
export function setDefaultNamespace(system: ActorSystem, namespace: string): void {
  system.operate({ op: 'diagnose', note: { do: 'note', topic: TOPIC, key: KEY, value: { namespace } } })
}

/** While a result of `bindDefaultNamespace` runs, the revision of the kubeconfig to which it is bound. */
let boundRevision: number | undefined

/** Returns the default of a test's commands and queries: that of `kubectl config set-context`, or else the cluster's. */
export function getDefaultNamespace(system: Notes): string {
  const { notes } = system
  return findContextNamespace(notes, boundRevision ?? getKubeconfigRevision(notes)) ?? getClusterNamespace(system)
}

/**
 * Returns a function that calls `condition` with the present default namespace. A condition outlasts the line that
 * declares it, and a later `kubectl config set-context` must not point it at other objects.
 */
export function bindDefaultNamespace<A, R>({ notes }: Notes, condition: (cluster: A) => R): (cluster: A) => R {
  const revision = getKubeconfigRevision(notes)
  return (cluster) => {
    const outer = boundRevision
    boundRevision = revision
    try {
      return condition(cluster)
    } finally {
      boundRevision = outer
    }
  }
}

/** Returns the cluster option `namespace`, or `default`. Actors use it, because they do not share the test's context. */
export function getClusterNamespace(system: Notes): string {
  const context = system.notes.get(TOPIC)?.get(KEY) as { readonly namespace: string } | undefined
  return context?.namespace ?? 'default'
}
