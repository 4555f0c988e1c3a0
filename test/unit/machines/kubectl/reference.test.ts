import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { KUBECTL_PAGE, renderKubectlReference } from '#cli/dev/generate/kubectl-reference'
import { parseCommandLine } from '#machines/kubectl/command-line'
import { FLAGS, type Flag, GLOBAL_FLAGS } from '#machines/kubectl/flags'
import { VERBS } from '#machines/kubectl/verbs/index'
import { splitWords } from '#runtime/cluster/commands/split-words'
import { RUN_UPDATE } from '#test/support/update'

test('the reference page is up to date', () => {
  expect(readFileSync(KUBECTL_PAGE, 'utf8'), RUN_UPDATE).toBe(renderKubectlReference())
})

test.each(Object.entries(VERBS))('%s accepts its example, and its short flags are distinct', (name, verb) => {
  expect(parseCommandLine(splitWords(verb.example)).name).toBe(name)
  const shorts = [...GLOBAL_FLAGS, ...verb.flags].flatMap((flag) => (FLAGS[flag] as Flag).short ?? [])
  expect(shorts).toEqual([...new Set(shorts)])
})
