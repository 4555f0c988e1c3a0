/** Names the paths of a model as tests, so that a runner's filter, such as `vitest -t`, can select each. */
import { fingerprintText } from '#runtime/base/fingerprint'
import { formatPath, getPathKey, type PlannedPath } from './path.ts'

const MAX_NAME_LENGTH = 80
const ID_LENGTH = 8
/** A filter is a regular expression, so a name with one of these characters does not match itself. */
const PATTERN_SYNTAX = /[$()*+?[\\\]^|]/

/** A name that cannot serve as a filter ends with an ID, which depends only on the events of its own path. */
export function listPathNames(paths: readonly PlannedPath[]): string[] {
  const counts = new Map<string, number>()
  for (const name of paths.map(formatPath)) counts.set(name, (counts.get(name) ?? 0) + 1)
  return paths.map((path) => {
    const name = formatPath(path)
    const id = fingerprintText(getPathKey(path)).slice(0, ID_LENGTH)
    if (name.length > MAX_NAME_LENGTH) return `${abbreviatePath(path)} #${id}`
    const isUsableAsFilter = counts.get(name) === 1 && !PATTERN_SYNTAX.test(name)
    return isUsableAsFilter ? name : `${name} #${id}`
  })
}

/** Keeps the types of the first two events and of the last one. */
function abbreviatePath(path: PlannedPath): string {
  const types = path.slice(1).map(({ event }) => event.type)
  const omittedCount = types.length - 3
  if (omittedCount > 1) types.splice(2, omittedCount, `${omittedCount} more`)
  return types.join(' → ')
}
