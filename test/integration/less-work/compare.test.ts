import { expect, test } from 'vitest'
import { assertShortcutsAgree, runGeneratedScenario, WITH_EVERY_PROBE } from './compare.ts'

test.each([1, 2])('the scenario of seed %i agrees with and without shortcuts', assertShortcutsAgree)
