import * as scheduling from './scheduling.ts'
import * as startup from './startup.ts'

/** The IDs of the generic start-up rules, which more specific rules list in `supersedes`. */
export const STARTUP_RULE_IDS = Object.values({ ...scheduling, ...startup })
  .map(({ id }) => id)
  .sort()
