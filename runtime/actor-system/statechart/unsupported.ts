/** Errors for XState features that the compiler cannot reproduce. */
import type { AnyStateNode } from 'xstate'
import { formatStatePath } from './coverage.ts'

export class NotCompilableError extends Error {
  override name = 'NotCompilableError'
}

/** Throws an error that names the unsupported feature, its location and an alternative. */
export function throwUnsupportedXStateFeature(node: AnyStateNode, feature: string, advice: string): never {
  throw new NotCompilableError(`${formatStateLocation(node)}: ${feature} is not supported by the compiler. ${advice}`)
}

/** Formats a state for error messages, such as `pod-worker, state running.idle`. The root is just the machine ID. */
export const formatStateLocation = (node: AnyStateNode): string =>
  node.parent === undefined ? node.machine.id : `${node.machine.id}, state ${formatStatePath(node)}`
