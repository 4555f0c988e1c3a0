/** Selects the tests of `npm run mutate`. Vitest's module runner loads the source, so that it can reload a mutant. */
import { defineConfig } from 'vitest/config'
import { defineProject } from '../../vitest.config.ts'

export default defineConfig(
  defineProject('mutation', { include: JSON.parse(process.env.ORRERY_MUTATION_TESTS ?? '[]') }),
)
