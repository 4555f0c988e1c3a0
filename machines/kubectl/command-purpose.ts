/** Classifies commands for those who observe a run. */
import type { CommandPurpose, KubectlCommand } from '#protocol/kubectl'
import { parseCommandLine } from './command-line.ts'

/** Returns undefined for a command whose line says what it changes, such as `kubectl scale`. */
export function findCommandPurpose(command: KubectlCommand): CommandPurpose | undefined {
  if (command.command === 'apply') return 'apply'
  if (command.command !== 'line') return undefined
  const { name, verb, flags } = parseCommandLine(command.argv)
  if (verb.isReadOnly || (flags.dryRun ?? 'none') !== 'none') return 'read'
  if (name === 'rollout undo') return 'rollback'
  return name === 'apply' || name === 'replace' ? 'apply' : undefined
}
