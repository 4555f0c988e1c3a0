import { defineRule } from './rule.ts'

/** The resolver applies this rule to each harm that no other rule explains. */
export const unexplained = defineRule({
  id: 'unexplained',
  summary: 'The simulation showed harm for which no rule knows the cause.',
  severity: 'error',
  detect: ({ harms }) => harms.map((harm) => ({ harm })),
  fix: 'Open the replay in the inspector to see what led to it.',
})
