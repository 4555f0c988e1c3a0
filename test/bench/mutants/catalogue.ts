/** The systems of the benchmark of mutants. */
import { breaker } from './breaker.ts'
import { cache } from './cache.ts'
import { sessions } from './sessions.ts'
import type { Specification } from './specification.ts'

export const SPECIFICATIONS: readonly Specification[] = [breaker, cache, sessions]
