/** Programs that are written directly against the interface of the simulation, so that tests need no bundler. */
import type { Program, ProgramEffect, ProgramInput, ProgramSystem } from '#protocol/program'
import { hashString } from '#runtime/contract'

type Handler = (input: ProgramInput, system: ProgramSystem) => readonly ProgramEffect[]

/** @param createHandler Is called for each instance. It becomes text, so it cannot use anything outside itself. */
export function createScriptedProgram(name: string, createHandler: () => Handler): Program {
  const code = `() => ({ handle: (${createHandler})() })`
  return { name, hash: String(hashString(code)), code, sourceMap: '' }
}
