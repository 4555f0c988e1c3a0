/**
 * Warns of a result that rests on what a volume has stored, where a real volume would hold something else. Containers
 * record both cases in notes, which are collected here from the cluster and its forks.
 */

import type { SimulationGapOccurrence } from '#api/assumptions/assumption'
import {
  IGNORED_PASSWORD_TOPIC,
  type IgnoredPassword,
  PASSWORD_CHANGE_TOPIC,
} from '#machines/container/stored-passwords'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { Monitor, RunContext } from '../run-context.ts'
import type { WarningAdvice } from '../verdict.ts'

const PASSWORD_ADVICE: WarningAdvice = {
  why: 'The real image takes a password only at its first start, so logins with the new one would fail. The simulator does not check logins.',
  fix: "keep the password the same, for example with Helm's lookup or an existing Secret, or change it within the database too.",
}
const SCRIPT_ADVICE: WarningAdvice = {
  why: 'The simulator did not run that part of the shell script, which may change these files, so a real cluster may give another result.',
  fix: 'move the commands that write the files to an init container whose shell script the simulator can run in full, or check this on a real cluster.',
}

/** Lists the passwords that a database has ignored at its start, and that no command has set within a database. */
function listIgnoredPasswords({ notes }: ActorSystem): readonly IgnoredPassword[] {
  const ignored = (notes.get(IGNORED_PASSWORD_TOPIC)?.values() ?? []) as readonly IgnoredPassword[]
  return ignored.filter(({ passwordHash }) => !notes.get(PASSWORD_CHANGE_TOPIC)?.has(String(passwordHash)))
}

export function monitorStoredData({ names, diagnostics }: RunContext): Monitor {
  const warn = ({ object, detail }: IgnoredPassword | SimulationGapOccurrence, advice: WarningAdvice): void => {
    const property = `${object}: ${detail}`
    diagnostics.warn({ id: `stored-data:${object}`, property, object, message: `${property}.`, ...advice })
  }
  return {
    finish() {
      for (const { system } of names.clusters) {
        for (const password of listIgnoredPasswords(system)) warn(password, PASSWORD_ADVICE)
        const reads = (system.notes.get('skipped-write')?.values() ?? []) as readonly SimulationGapOccurrence[]
        for (const read of reads) warn(read, SCRIPT_ADVICE)
      }
    },
  }
}
