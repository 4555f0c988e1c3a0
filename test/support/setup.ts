/** Vitest setup that runs before each test file. */
import { resetFilter } from '#cli/output/filter'
import { resetMachineCoverage } from './machine-harness.ts'

resetMachineCoverage()
resetFilter()
