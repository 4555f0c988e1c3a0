/** Recognizes a rollback by its effect, whichever command or controller made it. */
import { deepEqual } from '#base/collections/equality'
import type { ApiObject, Deployment } from '#protocol/objects'

const getTemplate = (object: ApiObject | undefined): unknown => (object as Partial<Deployment>)?.spec?.template

/**
 * Whether the last version of a workload has a pod template that first appeared before the one that it replaces.
 * Repeating a release after its rollback is therefore no rollback.
 *
 * @param versions The stored versions under one name, oldest first. A deletion is undefined.
 */
export function restoresEarlierTemplate(versions: readonly (ApiObject | undefined)[]): boolean {
  const templates = versions.slice(versions.lastIndexOf(undefined) + 1).map(getTemplate)
  const findFirst = (template: unknown): number => templates.findIndex((each) => deepEqual(each, template))
  return findFirst(templates.at(-1)) < findFirst(templates.at(-2))
}
