/** The entry of the runtime's bundle. Nothing that it imports may use a global or one of Node's modules as it loads. */
import type { ProgramInstance } from '#protocol/program'
import { type ProgramDefinition, setDefinition } from './definition.ts'
import { installGlobals } from './globals.ts'

export { requireModule } from './modules.ts'

export function createInstance(definition: ProgramDefinition): ProgramInstance {
  setDefinition(definition)
  installGlobals()
  return { handle: require('./instance.ts').handleInput }
}
