/** The address and input of the actor that creates the objects of an add-on or a container profile. */

import { defineActor } from '#actor-model/contract'
import type { ApiRequest, ApiServerAddress } from './api.ts'

export interface AddonInstallerInput {
  readonly apiserver: ApiServerAddress
  readonly requests: readonly ApiRequest[]
  /** A Deployment waits for this many nodes to start, or all its pods would go to the first. Default 0. */
  readonly nodeCount?: number
  /** Whether a Secret or ConfigMap that exists gets the keys that it lacks. Default false. */
  readonly addsMissingKeys?: boolean
  /** Recorded, with the server's message, when an object is rejected. */
  readonly rejection?: { readonly feature: 'invalid-profile'; readonly object: string; readonly field: string }
}

export interface AddonInstallerProtocol {
  readonly machine: 'addon-installer'
  readonly input: AddonInstallerInput
}

export const addonInstallerActor = defineActor<AddonInstallerProtocol>('addon-installer')
