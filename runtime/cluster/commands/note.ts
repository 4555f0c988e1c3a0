/** `cluster.note`: a caption in the recording, which does not change the run. */
import * as v from 'valibot'
import { parseOptions } from '#actor-model/options/parse'
import { closedObject, stringSchema } from '#actor-model/options/schema'
import type { ActorSystem, NoteTarget } from '#runtime/actor-system/actor-system'

const noteSchema = closedObject({
  text: stringSchema,
  target: closedObject({ change: v.exactOptional(stringSchema), message: v.exactOptional(stringSchema) }),
})

export function addNote(system: ActorSystem, text: string, target: NoteTarget): void {
  system.operate({ op: 'note', ...parseOptions(noteSchema, { text, target }, 'cluster.note') })
}
