/** The table of verbs, which serves scripts, the typed methods, containers and the inspector. */

import type { Verbs } from '../verb.ts'
import { applyVerbs } from './apply.ts'
import { authVerbs } from './auth.ts'
import { configVerbs } from './config.ts'
import { containerVerbs } from './containers.ts'
import { createVerbs } from './create.ts'
import { deleteVerbs } from './delete.ts'
import { describeVerbs } from './describe.ts'
import { generatorVerbs } from './generators.ts'
import { getVerbs } from './get.ts'
import { logVerbs } from './logs.ts'
import { metadataVerbs } from './metadata.ts'
import { nodeVerbs } from './nodes.ts'
import { patchVerbs } from './patch.ts'
import { replaceVerbs } from './replace.ts'
import { rolloutVerbs } from './rollout.ts'
import { runVerbs } from './run.ts'
import { scaleVerbs } from './scale.ts'
import { setVerbs } from './set.ts'
import { tokenVerbs } from './token.ts'
import { topVerbs } from './top.ts'
import { waitVerbs } from './wait.ts'

export const VERBS: Verbs = {
  ...applyVerbs,
  ...authVerbs,
  ...configVerbs,
  ...containerVerbs,
  ...createVerbs,
  ...deleteVerbs,
  ...describeVerbs,
  ...generatorVerbs,
  ...getVerbs,
  ...logVerbs,
  ...metadataVerbs,
  ...nodeVerbs,
  ...patchVerbs,
  ...replaceVerbs,
  ...rolloutVerbs,
  ...runVerbs,
  ...scaleVerbs,
  ...setVerbs,
  ...tokenVerbs,
  ...topVerbs,
  ...waitVerbs,
}
