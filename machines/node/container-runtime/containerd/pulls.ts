/** containerd's image service: pulling and removing images. */

import { type ActionResult, type EventDeliveryMetadata, spawn } from '#actor-model/contract'
import { parseImageName } from '#api/meta/image-name'
import { resolveImageBehaviour } from '#machines/container/behaviour'
import type { Image, PullImage, RemoveImage } from '#protocol/cri'
import { findImage, getImagePullDurationMs, getSimulatedImage } from '../images.ts'
import { RUNTIME_PROFILES, resolveShortImageName } from '../profiles.ts'
import {
  addPendingCriCaller,
  type ContainerdContext,
  failCriCall,
  getPendingCriCallers,
  respondToCriCall,
} from './context.ts'
import { type ImagePullFinishedEvent, type ImagePullInput, imagePullActor } from './image-pull.ts'
import { doImagesFitOnDisk, reportImageUsage } from './image-usage.ts'
import { persistImageRecord } from './records.ts'
import { IMAGE_PULL_OVERHEAD_MS } from './timings.ts'

/** Starts an image pull, or joins an in-flight pull of the same image. */
export function pullImage(
  runtime: ContainerdContext,
  { image, hasCredentials }: PullImage,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerdContext> {
  const { full } = parseImageName(resolveShortImageName(runtime.name, runtime.behaviours, image))
  const waiting = addPendingCriCaller(runtime, `pull ${full}`, delivery)
  if (getPendingCriCallers(runtime, `pull ${full}`).length > 0) return [{ waiting }, []]
  const attempt = runtime.pulls.get(full) ?? 0
  const durationMs = getImagePullDurationMs(full, runtime.behaviours)
  const { pull } = resolveImageBehaviour(runtime.behaviours, full)
  const input: ImagePullInput = {
    runtime: delivery.self,
    image: full,
    outcome: pull === 'private' && hasCredentials ? 'available' : pull,
    attempt,
    // If the image is already present, only its manifest and config are fetched.
    loadMs: runtime.images.has(full) ? Math.min(durationMs, IMAGE_PULL_OVERHEAD_MS) : durationMs,
  }
  const pulls = runtime.pulls.set(full, attempt + 1)
  return [{ waiting, pulls }, spawn(imagePullActor.at(runtime.node, full, attempt), 'image-pull', input)]
}

export function handleImagePullFinished(
  runtime: ContainerdContext,
  { image: name, outcome }: ImagePullFinishedEvent,
): ActionResult<ContainerdContext> {
  const callers = getPendingCriCallers(runtime, `pull ${name}`)
  const waiting = runtime.waiting.delete(`pull ${name}`)
  if (outcome !== 'available') {
    const { code, error } = RUNTIME_PROFILES[runtime.name].createPullError(name, outcome)
    return [{ waiting }, callers.map((caller) => failCriCall(caller, code, error))]
  }
  let image: Image = getSimulatedImage(name, runtime.behaviours)
  if (resolveImageBehaviour(runtime.behaviours, name).pull === 'private') image = { ...image, isPrivate: true }
  const pulled = { ...runtime, images: runtime.images.set(name, image) }
  if (!doImagesFitOnDisk(pulled)) {
    const error = `failed to pull and unpack image "${name}": no space left on device`
    const failures = callers.map((caller) => failCriCall(caller, 'Unknown', error))
    return [{ waiting }, [...failures, ...reportImageUsage(runtime, { hasFilledDisk: true })]]
  }
  const effects = [
    persistImageRecord(name, image),
    ...callers.map((caller) => respondToCriCall(caller, { image })),
    ...reportImageUsage(pulled),
  ]
  return [{ waiting, images: pulled.images }, effects]
}

export function removeImage(
  runtime: ContainerdContext,
  { image }: RemoveImage,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerdContext> {
  const name = findImage(runtime.images, runtime.behaviours, image)?.repoTags[0]
  if (name === undefined) return [{}, respondToCriCall(delivery)]
  return [{ images: runtime.images.delete(name) }, [persistImageRecord(name, undefined), respondToCriCall(delivery)]]
}
