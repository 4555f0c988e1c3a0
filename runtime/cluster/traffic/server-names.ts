/** Gives the pods in the results of requests the names that every call accepts. The network knows them by key. */
import { deepFreeze } from '#base/collections/deep-freeze'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { toPodName } from '#runtime/cluster-state/names/pod-name'

interface Served {
  readonly server?: string
}

/** Conditions read the same results after every write, so each is converted once. */
const withPodName = memoizeByIdentity((result: Served): Served => {
  if (result.server === undefined) return deepFreeze(result)
  return deepFreeze({ ...result, server: toPodName(result.server) })
})

/** Returns a frozen result, whose `server` is `shop/pod/web-0` if a pod has responded. */
export const nameServer = <Result extends Served>(result: Result): Result => withPodName(result) as Result

/** Returns frozen counts, by the names of the servers. */
export const nameServers = memoizeByIdentity((counts: Readonly<Record<string, number>>) =>
  Object.freeze(Object.fromEntries(Object.entries(counts).map(([server, count]) => [toPodName(server), count]))),
)
