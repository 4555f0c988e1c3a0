/** Recognizes credentials by their form, in any text. */

import { tryCall } from '#actor-model/base/try-call'
import type { TextRange } from '#base/collections/substring-index'

/** An explanation may have shortened a token or a URL before it is redacted. */
const JSON_WEB_TOKEN = /(?<![\w-])eyJ[\w-]+\.[\w-]+(?:\.[\w-]*|(?=…))/g
/** The value of a Helm release's Secret: a gzip stream in base64, which the API encodes once more. */
export const HELM_RELEASE = /(?:H4sIA|SDRzSU)[A-Za-z\d+/]{20,}={0,2}/g
/** The password in a URL, unless it is a variable, a template, or a port. */
const URL_PASSWORD =
  /(:\/\/[^\s/:@"]*:)(?!\$[({]|\$[A-Z_]+@|\{\{|\d{1,5}(?:[?;]\w+=|[,):]*…))(?:[^\s/"]+(?=@(?!sha256:))|[^\s/"@]+(?=…))/g
/** A password among the parameters of a URL, as JDBC has it. */
const URL_PARAMETER = /([?&;]password=)(?![$<{])[^\s&;"'\\]+/g
const CREDENTIAL_FORMS = [JSON_WEB_TOKEN, HELM_RELEASE, URL_PASSWORD, URL_PARAMETER]
/** A text without any of these has none of the forms above. */
export const CREDENTIAL_HINT = /eyJ|H4sIA|SDRzSU|:\/\/[^\s/"]*[@…]|password=/

/** Finds the matches of the patterns. The first group of a pattern, such as `?password=`, stays visible. */
export function findCredentialsByForm(text: string, forms = CREDENTIAL_FORMS): TextRange[] {
  if (!CREDENTIAL_HINT.test(text)) return []
  return forms
    .flatMap((form) => [...text.matchAll(form)])
    .map(({ 0: match, 1: kept = '', index }) => ({ start: index + kept.length, end: index + match.length }))
}

/** Lists the passwords of the URLs in a text, as they are written and decoded. */
export function listUrlPasswords(text: string): string[] {
  return findCredentialsByForm(text, [URL_PASSWORD, URL_PARAMETER]).flatMap(({ start, end }) => {
    const password = text.slice(start, end)
    // Decoding fails if the password has a percent sign that starts no escape.
    return tryCall(() => [password, decodeURIComponent(password)]) ?? [password]
  })
}
