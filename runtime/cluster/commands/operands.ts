/** Turns the name of an object into the words of a kubectl command line, which has no form with a namespace. */

import type { ApiProfile } from '#api/schema/schema'
import { formatObjectName, type ObjectName } from '#runtime/cluster-state/names/object-name'

/**
 * Returns `KIND/NAME`. Reports quote the command line, so text that is already in that form keeps its spelling.
 *
 * @param reference What the user has given, of which `name` is the parsed form.
 */
export function toOperand(reference: unknown, name: ObjectName, profile: ApiProfile): string {
  const isOperand = typeof reference === 'string' && reference.split('/').length === 2
  return isOperand ? reference : formatObjectName({ ...name, namespace: undefined }, profile)
}
