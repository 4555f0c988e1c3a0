/** Answers questions about the arrows of a view, as a directed graph whose nodes can be nested. */

export interface Link {
  readonly source: string
  readonly target: string
}

/** The id of the enclosing group, by the id of each node. */
export type Parents = ReadonlyMap<string, string | undefined>

export const groupBySource = <T extends Link>(links: readonly T[]): Map<string, T[]> =>
  Map.groupBy(links, ({ source }) => source)

/** Returns the nodes to which links lead from a node, including that node. */
export function findReachable(exits: ReadonlyMap<string, readonly Link[]>, from: string): Set<string> {
  const reachable = new Set([from])
  for (const id of reachable) for (const { target } of exits.get(id) ?? []) reachable.add(target)
  return reachable
}

/** Returns whether links lead from one node to another. */
export const isReachable = (links: readonly Link[], from: string, to: string): boolean =>
  findReachable(groupBySource(links), from).has(to)

/** Lists the groups around a node, from the outermost inwards, and then the node. */
const listAncestry = (id: string | undefined, parents: Parents): string[] =>
  id === undefined ? [] : [...listAncestry(parents.get(id), parents), id]

/** Returns the link between the siblings that contain the ends of a link. */
export function liftToSiblings({ source, target }: Link, parents: Parents): Link {
  const sources = listAncestry(source, parents)
  const targets = listAncestry(target, parents)
  const level = sources.findIndex((id, i) => id !== targets[i])
  return { source: sources[level] ?? source, target: targets[level] ?? source }
}

/** Lists the groups that have only one end of a link inside them. */
export function listCrossedGroups({ source, target }: Link, parents: Parents): string[] {
  const left = listAncestry(parents.get(source), parents)
  const entered = listAncestry(parents.get(target), parents)
  return [...left.filter((id) => !entered.includes(id)), ...entered.filter((id) => !left.includes(id))]
}
