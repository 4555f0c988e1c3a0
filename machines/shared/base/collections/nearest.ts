export { findNearestName } from '#actor-model/contract'
