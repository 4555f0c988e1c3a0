/** The namespace of names and objects that give none, like the namespace of a kubeconfig's context. */
import type { ActorSystem } from '#runtime/actor-system/actor-system'

const TOPIC = 'context'
const KEY = 'namespace'

/** The namespace is a recorded operation and no stored option, so forks and replays have it without booting anew. */
export function setDefaultNamespace(system: ActorSystem, namespace: string): void {
  system.operate({ op: 'diagnose', note: { do: 'note', topic: TOPIC, key: KEY, value: { namespace } } })
}

/** Returns the cluster option `namespace`, or `default`. */
export function getDefaultNamespace(system: Pick<ActorSystem, 'notes'>): string {
  const context = system.notes.get(TOPIC)?.get(KEY) as { readonly namespace: string } | undefined
  return context?.namespace ?? 'default'
}
