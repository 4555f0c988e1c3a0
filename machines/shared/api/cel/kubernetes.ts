/** The base CEL environment of Kubernetes (k8s.io/apiserver/pkg/cel/environment/base.go). */

import { type Feature, type Features, isEnabled } from '../versions/features.ts'
import { CelEnvironment, type CelLibrary } from './engine.ts'
import { CEL_AUTHORIZATION_LIBRARY } from './library/authorizer.ts'
import { CEL_TWO_VARIABLE_COMPREHENSIONS_LIBRARY } from './library/comprehensions.ts'
import { CEL_CONVERSIONS_LIBRARY } from './library/conversions.ts'
import { CEL_IP_LIBRARY } from './library/ip.ts'
import { CEL_LIST_EXTENSIONS_LIBRARY } from './library/list-extensions.ts'
import { CEL_LISTS_LIBRARY, CEL_SETS_LIBRARY } from './library/lists.ts'
import { CEL_NAMED_FORMATS_LIBRARY } from './library/named-formats.ts'
import { CEL_FIRST_AND_LAST_LIBRARY, CEL_OPTIONALS_LIBRARY, CEL_UNWRAP_OPTIONALS_LIBRARY } from './library/optionals.ts'
import { CEL_QUANTITY_LIBRARY } from './library/quantities.ts'
import { CEL_REGEX_LIBRARY } from './library/regex.ts'
import { CEL_SEMVER_LIBRARY } from './library/semver.ts'
import { CEL_STRINGS_LIBRARY } from './library/strings.ts'
import { CEL_URL_LIBRARY } from './library/urls.ts'

const CEL_GO_LIBRARIES = [
  CEL_CONVERSIONS_LIBRARY,
  CEL_OPTIONALS_LIBRARY,
  CEL_STRINGS_LIBRARY,
  CEL_LISTS_LIBRARY,
  CEL_SETS_LIBRARY,
]
const KUBERNETES_LIBRARIES = [
  CEL_REGEX_LIBRARY,
  CEL_QUANTITY_LIBRARY,
  CEL_IP_LIBRARY,
  CEL_URL_LIBRARY,
  CEL_NAMED_FORMATS_LIBRARY,
  CEL_AUTHORIZATION_LIBRARY,
]
const NEWER_LIBRARIES: readonly (readonly [Feature, CelLibrary])[] = [
  ['CELTwoVariableComprehensions', CEL_TWO_VARIABLE_COMPREHENSIONS_LIBRARY],
  ['CELFirstAndLast', CEL_FIRST_AND_LAST_LIBRARY],
  ['CELUnwrapOptionals', CEL_UNWRAP_OPTIONALS_LIBRARY],
  ['CELSemver', CEL_SEMVER_LIBRARY],
  ['CELListExtensions', CEL_LIST_EXTENSIONS_LIBRARY],
]

const environments = new Map<string, CelEnvironment>()
/**
 * Returns a shared CEL environment. It is created lazily, because few clusters use CEL.
 *
 * @param features Limits the libraries to those that new expressions may use. Stored expressions may use all.
 */
export function getKubernetesCelEnvironment(features?: Features): CelEnvironment {
  const newer = NEWER_LIBRARIES.filter(([feature]) => features === undefined || isEnabled(features, feature))
  const key = newer.map(([feature]) => feature).join()
  const environment =
    environments.get(key) ??
    CelEnvironment.create([...CEL_GO_LIBRARIES, ...KUBERNETES_LIBRARIES, ...newer.map(([, library]) => library)])
  environments.set(key, environment)
  return environment
}
