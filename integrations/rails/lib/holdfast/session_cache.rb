# frozen_string_literal: true

require 'active_support'
require 'active_support/cache'
require 'active_support/cache/redis_cache_store'

module Holdfast
  # A cache for `config.session_store :cache_store`. Rails' own ignores Redis errors, so it logs users out in an outage,
  # and reports success for a change that it has not saved.
  class SessionCache < ActiveSupport::Cache::RedisCacheStore
    # The timeouts outlast a proxy's wait for a leader, and the second attempt outlasts its restart.
    CLIENT_OPTIONS = { read_timeout: 10, write_timeout: 10, reconnect_attempts: 1 }.freeze

    def initialize(**options)
      super(**CLIENT_OPTIONS, **options)
    end

    private

    def failsafe(*, **)
      yield
    end
  end
end
