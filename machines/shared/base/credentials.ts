/** Recognizes credentials that are in no Secret. */

/** The name of a variable, flag or value that is likely to hold a secret. */
export const SENSITIVE_NAME = /pass|pwd|secret|token|credential|key$|salt|dsn$|webhook|auth$|authorization$|cookie/i

/** Whether a text has a URL with a user or an HTTP token, or assigns to a sensitive name, as `user=a;password=b` does. */
export const hasCredentials = (text: string): boolean =>
  /(:\/\/|:)[^/\s]*@|\bBearer \S/.test(text) ||
  (text.match(/[\w-]+(?=["']?[=: ])/g) ?? []).some((name) => SENSITIVE_NAME.test(name))
