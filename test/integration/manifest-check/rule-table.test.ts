import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { renderFindingsReference } from '#cli/dev/generate/findings'
import { FINDINGS_PAGE, RULES } from '#runtime/manifest-check/rules/index'
import { RUN_UPDATE } from '#test/support/update'

describe('the table of rules', () => {
  test('has its generated reference page', () => {
    expect(readFileSync(FINDINGS_PAGE, 'utf8'), RUN_UPDATE).toBe(renderFindingsReference())
  })

  test('has unique IDs, and supersedes only known causes, without a cycle', () => {
    const supersedes = new Map<string, readonly string[]>(RULES.map(({ id, supersedes = [] }) => [id, supersedes]))
    expect(supersedes.size).toBe(RULES.length)
    for (const { id } of RULES) {
      const reached = new Set(supersedes.get(id))
      for (const cause of reached) for (const next of supersedes.get(cause) ?? []) reached.add(next)
      expect([...reached].filter((cause) => cause === id || !supersedes.has(cause))).toEqual([])
    }
  })
})
