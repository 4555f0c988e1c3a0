/**
 * A rule for oxlint, which has none that bans a syntax. It also bans the built-ins, so that an exception from
 * `no-restricted-globals` for one file does not allow them.
 */

/** What some current version of Chrome, Firefox or Safari lacks. The keys are selectors, as in ESLint. */
const FEATURES = {
  'Identifier[name="Temporal"]': 'Temporal',
  'VariableDeclaration[kind="using"]': 'using',
  'VariableDeclaration[kind="await using"]': 'await using',
  'MemberExpression[object.name="Error"][property.name="isError"]': 'Error.isError',
  'Identifier[name="sumPrecise"]': 'Math.sumPrecise',
}

const portable = {
  create(context) {
    const visitors = Object.entries(FEATURES).map(([selector, name]) => {
      const message = `This code runs in browsers, and not all of them have \`${name}\`.`
      return [selector, (node) => context.report({ node, message })]
    })
    return Object.fromEntries(visitors)
  },
}

export default { meta: { name: 'browsers' }, rules: { portable } }
