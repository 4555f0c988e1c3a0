/** Resolves shell variables, including positional and special parameters such as `$1` and `$?`. */

import { UnsupportedScriptError } from './limits.ts'
import type { ShellProcess, ShellRunContext } from './process.ts'

export function createVariableLookup(process: ShellProcess): (name: string) => string | undefined {
  return (name) => {
    switch (name) {
      case '?':
        return String(process.status)
      case '$':
        return String(process.pid)
      case '!':
        return String(process.jobs.at(-1)?.pid ?? '')
      case 'PPID':
        return String(process.parent)
      case '#':
        return String(process.parameters.length - 1)
      case '@':
      case '*':
        return process.parameters.slice(1).join(' ')
      case 'PWD':
        return process.directory
      default:
        if (/^\d/.test(name)) return process.parameters[Number(name)]
        return Object.hasOwn(process.variables, name) ? process.variables[name] : undefined
    }
  }
}

/** A script read an unset variable under `set -u`. */
export class UnsetVariableError extends Error {
  override name = 'UnsetVariableError'
}

/** Variables that a real shell would have set. */
const UNMODELLED_VARIABLE = /^(?:RANDOM|SECONDS|LINENO|E?UID|IFS|OLDPWD|SHLVL)$|^BASH/

/** Enforces `set -u` for a variable without a value, unless the real container might have one. */
export function checkUnsetVariable(run: ShellRunContext, process: ShellProcess, name: string): void {
  if (!process.options.includes('nounset')) return
  if ((run.hasOtherPrograms && !/^\d/.test(name)) || UNMODELLED_VARIABLE.test(name))
    throw new UnsupportedScriptError(`the value of $${name} is unknown`)
  throw new UnsetVariableError(`${name}: parameter not set`)
}
