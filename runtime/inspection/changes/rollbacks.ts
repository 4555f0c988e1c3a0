/** Recognizes a rollback by its effect, whichever command or controller made it. */
import { deepEqual } from '#base/collections/equality'
import type { ApiObject, Deployment } from '#protocol/objects'

/** The pod templates of each workload. They must be unredacted, as two templates may differ only in a credential. */
export class TemplateHistory {
  private readonly templatesByUid = new Map<string | undefined, unknown[]>()

  /**
   * Returns whether an update returns to a template that first appeared before the one that it replaces.
   * Repeating a release after its rollback is therefore no rollback.
   */
  addUpdate(before: ApiObject, after: ApiObject): boolean {
    const [previous, current] = [before, after].map((object) => (object as Partial<Deployment>).spec?.template)
    if (previous === undefined || deepEqual(previous, current)) return false
    const templates = this.templatesByUid.getOrInsert(after.metadata.uid, [])
    const findIndex = (template: unknown): number => templates.findIndex((each) => deepEqual(each, template))
    for (const template of [previous, current]) if (findIndex(template) < 0) templates.push(template)
    return findIndex(current) < findIndex(previous)
  }
}
