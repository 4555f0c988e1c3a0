import { expect } from 'vitest'
import type { Diagnostic } from '#runtime/testing/engine/verdict'

/** Returns all that a warning says as one line: what happened, the evidence, why it matters, and the fix. */
export const readWarning = ({ message, details }: Diagnostic): string => [message, ...details].join(' ')

/** Returns a warning whose `message` has all of its text, for a test that matches several of its parts. */
export const withFullMessage = <D extends Diagnostic>(warning: D): D => ({ ...warning, message: readWarning(warning) })

/** The parts that `createWarning` requires, for a test that is not about them. */
export const ADVICE = { why: 'It matters.', fix: 'change it.' }

/** Matches the `details` of a warning that has exactly this evidence before its explanation and its fix. */
export const withAdvice = (...evidence: readonly unknown[]): unknown[] => [
  ...evidence,
  expect.any(String),
  expect.stringMatching(/^Fix: /),
]
