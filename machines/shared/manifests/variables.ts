/**
 * Advises on a variable such as `${DOMAIN}` that is still in a manifest. Flux substitutes such variables as the parent
 * Kustomization says, so they remain if the user names only the child's folder. Scripts and the configuration of
 * applications rightly contain the same text, so the advice is given only where a value has caused an error.
 */

const VARIABLE = /\$\{[A-Za-z_][^}\n]{0,200}\}/

/** The hint does not name the variable, because the text may be a part of a Secret. */
const VARIABLE_HINT =
  'nothing has substituted ${…} here: if Flux does, name the folder of the parent Flux Kustomization, and otherwise substitute it first, as with envsubst'

/** Returns the message of an error, followed by `VARIABLE_HINT` if `value` has a variable. */
export const withVariableHint = (message: string, value: string): string =>
  VARIABLE.test(value) ? `${message}; ${VARIABLE_HINT}` : message
