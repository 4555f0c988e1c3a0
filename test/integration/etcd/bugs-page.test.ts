/** Checks that each documented schedule violates an etcd guarantee with its bug injected, and none without it. */

import { describe, expect, test } from 'vitest'
import { ETCD_BUGS_PAGE, readEtcdBugSchedule, renderEtcdBugsPage } from '#test/support/etcd/bugs-page'
import { INJECTABLE_ETCD_BUGS } from '#test/support/etcd/injectable-bugs'
import { runEtcdSchedule } from '#test/support/etcd/run-schedule'
import { shrinkEtcdSchedule } from '#test/support/etcd/shrink'
import { IS_SOAK } from '#test/support/soak'

describe.each(INJECTABLE_ETCD_BUGS)('the schedule of %s', (bug) => {
  const { options, ...rest } = readEtcdBugSchedule(bug)

  test('violates a guarantee only when the bug is injected', () => {
    expect(options.bug).toBe(bug)
    expect(runEtcdSchedule({ ...rest, options }).violations).not.toEqual([])
    const { bug: _, ...withoutBug } = options
    expect(runEtcdSchedule({ ...rest, options: withoutBug }).violations).toEqual([])
  })

  test.runIf(IS_SOAK)('cannot be shrunk further', () => {
    expect(shrinkEtcdSchedule({ ...rest, options }).operations).toEqual(rest.operations)
  })
})

test('the page is current', { tags: 'update' }, () => expect(renderEtcdBugsPage()).toMatchFileSnapshot(ETCD_BUGS_PAGE))
