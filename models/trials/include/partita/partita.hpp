#pragma once

/// The API for writing an application under test: define_application, actors, messages and the
/// inputs of properties. To run and search trials from your own code, include
/// `<partita/trials/run.hpp>` and `<partita/trials/explore.hpp>`. The stock applications and the
/// program have separate headers.

#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/context.hpp>
#include <partita/runtime/coverage.hpp>
#include <partita/runtime/message.hpp>
#include <partita/runtime/node.hpp>
#include <partita/sim/trace.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/live_trial.hpp>
#include <partita/trials/rewrite.hpp>
