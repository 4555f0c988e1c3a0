import { describe } from 'vitest'
import { testQuestions } from './ask.ts'

describe.each([2, 3, 4, 5])('with the seed %i, why names the root cause of', testQuestions)
