/** Programs that are written directly against the interface of the simulation, so that tests need no thread. */

import { hashString } from '#actor-model/contract'
import type { Program, ProgramEffect, ProgramInput, ProgramSystem } from '#protocol/program'
import { defineScriptedProgram } from '#runtime/testing/graph/runs/programs'

type Handler = (input: ProgramInput, system: ProgramSystem) => readonly ProgramEffect[]

/** @param createHandler Is called for each instance. */
export function createScriptedProgram(name: string, createHandler: () => Handler): Program {
  return defineScriptedProgram(name, String(hashString(`${name} ${createHandler}`)), createHandler)
}
