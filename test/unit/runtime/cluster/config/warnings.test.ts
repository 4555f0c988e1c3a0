import { readFileSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { renderWarningsReference, WARNINGS_PAGE } from '#cli/dev/generate/warnings'
import { parseConfig } from '#runtime/cluster/config/config'
import { getWarningLevel, isWarningOn, mergeWarningLevels } from '#runtime/cluster/config/warnings'
import { RUN_UPDATE } from '#test/support/update'

test('the reference of the warnings is current', () => {
  expect(readFileSync(WARNINGS_PAGE, 'utf8'), RUN_UPDATE).toBe(renderWarningsReference())
})

test.each([
  [{ 'late-crsh': 'fail' }, 'there is no warning "late-crsh". Did you mean "late-crash"?'],
  [{ 'zzz:web': 'warn' }, 'there is no warning "zzz". The IDs are listed in'],
  [{ toString: 'fail' }, 'there is no warning "toString"'],
  [{ 'late-*': 'off' }, 'there is no warning "late-*"'],
  [{ 'early-assertion:web': 'off' }, 'the warning "early-assertion" has no subject. Remove ":web".'],
  [{ 'unseen-step:*': 'off' }, 'to mean every subject, write only "unseen-step".'],
  [{ 'unseen-step:': 'off' }, 'to mean every subject, write only "unseen-step".'],
  [{ '*': 'error' }, 'warn, fail, off'],
  ['off', 'warnings: expected'],
])('%j is refused', (warnings, message) => {
  expect(() => parseConfig({ warnings })).toThrow(message)
})

test('turning off a warning that does not exist prints one notice, and keeps the other entries', () => {
  const printed = vi.spyOn(console, 'warn').mockImplementation(() => {})
  onTestFinished(() => printed.mockRestore())
  const warnings = { 'late-crashh': 'off', 'late-crashh:web': 'off', regression: 'off' }
  expect(parseConfig({ warnings }).values).toEqual({ warnings: { regression: 'off' } })
  expect(printed.mock.calls).toEqual([
    [
      'There is no warning "late-crashh", so turning it off has no effect. Did you mean "late-crash"? The IDs are listed in docs/reference/warnings.md.',
    ],
  ])
})

test('a subject may have colons', () => {
  const warnings = {
    '*': 'fail',
    'unused-profile': 'warn',
    'upstream-bug': 'off',
    'unused-profile:nginx:1': 'off',
  } as const
  expect(parseConfig({ warnings }).values).toEqual({ warnings })
  expect(getWarningLevel(warnings, 'unused-profile:nginx:1')).toBe('off')
  expect(getWarningLevel(warnings, 'unused-profile:nginx')).toBe('warn')
  expect(getWarningLevel(warnings, 'program')).toBe('fail')
  expect(getWarningLevel(undefined, 'program')).toBe('warn')
})

test('a warning must be looked for while it is on for any subject', () => {
  expect(isWarningOn(undefined, 'late-crash')).toBe(true)
  expect(isWarningOn({ 'late-crash:Deployment/default/web': 'off' }, 'late-crash')).toBe(true)
  expect(isWarningOn({ '*': 'off', 'late-crash:Deployment/default/web': 'fail' }, 'late-crash')).toBe(true)
  expect(isWarningOn({ '*': 'off', 'late-crash:Deployment/default/web': 'off' }, 'late-crash')).toBe(false)
  expect(isWarningOn({ '*': 'off', 'regression:web': 'warn' }, 'late-crash')).toBe(false)
})

test('a later place overrides an earlier one ID by ID', () => {
  expect(mergeWarningLevels(undefined, undefined)).toBeUndefined()
  expect(mergeWarningLevels(undefined, 'off' as never)).toBe('off')
  expect(mergeWarningLevels({ '*': 'fail', program: 'off' }, undefined, { program: 'warn' })).toEqual({
    '*': 'fail',
    program: 'warn',
  })
})
