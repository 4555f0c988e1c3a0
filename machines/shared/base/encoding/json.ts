/** Tests on JSON text. */

import { tryCall } from '#actor-model/base/try-call'

export function isJson(text: string): boolean {
  return tryCall(() => JSON.parse(text.trim())) !== undefined
}
