import { test } from 'vitest'
import { checkControlPlaneRoll } from './control-plane-roll.ts'

const SEEDS = Array.from({ length: 12 }, (_, i) => i + 2)

test.each(SEEDS)('all control planes are replaced under random faults (seed %i)', checkControlPlaneRoll)
