import type { Recording } from '#runtime/actor-system/replay/record'

export const listNotes = ({ operations }: Recording): string[] =>
  operations.flatMap(({ operation }) => (operation.op === 'note' ? operation.text : []))
