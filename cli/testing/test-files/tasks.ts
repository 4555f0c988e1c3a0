/** Identifies a case among those of its file. It does not import vitest. */
import type { RunnerTask } from 'vitest'

export const listCases = (task: RunnerTask): RunnerTask[] => ('tasks' in task ? task.tasks.flatMap(listCases) : [task])

/** Returns the number of earlier cases in the file that have the same name, as those of `describe.each` may. */
export const countEarlierWithSameName = (task: RunnerTask): number =>
  listCases(task.file)
    .filter(({ name }) => name === task.name)
    .indexOf(task)

/** Returns the name under which a recording finds a test: `name` for the first one, then `name (2)`, and so on. */
export const toUniqueName = (name: string, earlierCount: number): string =>
  earlierCount > 0 ? `${name} (${earlierCount + 1})` : name

/** Returns a function that applies `toUniqueName` to each name in turn. */
export function createNameNumbering(): (name: string) => string {
  const counts = new Map<string, number>()
  return (name) => {
    const count = counts.get(name) ?? 0
    counts.set(name, count + 1)
    return toUniqueName(name, count)
  }
}
