# frozen_string_literal: true

require 'digest'
require 'json'
require 'redis'
require 'securerandom'
require 'set'
require_relative 'logins/account_changes'
require_relative 'logins/checked_session'
require_relative 'logins/device'
require_relative 'logins/errors'
require_relative 'logins/guard'
require_relative 'logins/guards'
require_relative 'logins/login'
require_relative 'logins/memory'
require_relative 'logins/own_devices'
require_relative 'logins/railtie'
require_relative 'logins/records'
require_relative 'logins/scope'
require_relative 'logins/server'
require_relative 'logins/session_state'
require_relative 'logins/settings'
require_relative 'logins/tenants'
require_relative 'logins/transition'
require_relative 'logins/unseen_logins'

# What a Rails application needs from Holdfast, a session store that speaks the Redis protocol.
module Holdfast
  autoload :SessionCache, File.expand_path('session_cache', __dir__)

  # Keeps a login record in Holdfast for each login of a Rails application.
  module Logins
    class << self
      # Logs a user out everywhere, and returns the number of records that it has ended. Takes the model or its ID.
      def end_all_devices(user, scope: nil, reason: 'application')
        scopes = scopes_of(user, scope)
        Guards.of(Middleware.env).before_end_all(scopes, scopes.first.id_of(user)) if Middleware.env
        count = scopes.sum { |one| one.records.end_all(one.id_of(user), reason) }
        scopes.first.verify_tenant_of_ending(user) if count.zero?
        count
      end

      # Lists any user's devices, as for an administrator's page. Takes the model or its ID.
      def devices_of(user, scope: nil)
        scopes = scopes_of(user, scope)
        scopes.first.records.devices(scopes.first.id_of(user), scopes.map(&:records))
      end

      def settings
        @settings ||= Settings.new(Rails.application.config.holdfast_logins)
      end

      private

      def scopes_of(user, name)
        name ||= ::Devise::Mapping.find_scope!(user) if user.respond_to?(:devise_modules)
        settings.scopes_like(settings.scope(name || settings.scopes_of(user).first&.name))
      end
    end
  end
end
