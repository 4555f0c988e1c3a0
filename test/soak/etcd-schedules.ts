/** Runs many random schedules of requests and faults against a standalone etcd cluster. */

import { generateEtcdSchedule } from '#test/support/etcd/generate-schedule'
import { runEtcdSchedule } from '#test/support/etcd/run-schedule'

/** Weighted towards three members, the most common cluster size. */
const MEMBER_COUNTS = [3, 3, 1, 3, 3, 5]
const LOG_INTERVAL_MS = 5_000

/** Returns a message for each schedule that violated a consistency guarantee. */
export function runRandomEtcdSchedules(
  firstSeed: number,
  lastSeed: number,
  log: (text: string) => void,
): readonly string[] {
  const failures: string[] = []
  let [lastLoggedAt, responseCount] = [performance.now(), 0]
  for (let seed = firstSeed; seed <= lastSeed; seed++) {
    const members = MEMBER_COUNTS[seed % MEMBER_COUNTS.length] as number
    const { violations, unchecked, history } = runEtcdSchedule(generateEtcdSchedule(seed, { members }))
    for (const { response } of history.operations.values()) if (response?.type === 'etcd.response') responseCount++
    const problems = [...violations, ...unchecked]
    if (problems.length > 0) failures.push(`seed ${seed}, ${members} members: ${problems.join('; ')}`)
    if (performance.now() - lastLoggedAt < LOG_INTERVAL_MS && seed < lastSeed) continue
    lastLoggedAt = performance.now()
    log(
      `schedule ${seed} of ${lastSeed}, ${failures.length} failed, ${responseCount} responses checked (resume with --from ${seed + 1})`,
    )
  }
  return failures
}
