/** Tests on JSON text. */

import { tryCall } from '#runtime/base/try-call'

export function isJson(text: string): boolean {
  return tryCall(() => JSON.parse(text.trim())) !== undefined
}
