# frozen_string_literal: true

require 'devise/strategies/rememberable'
require_relative 'devise_scope'

module Holdfast
  module Logins
    # Connects Devise to the guards. Warden's callbacks would not do: they run after it has cached the user, some
    # callers skip them, and they can refuse only by aborting the request.
    module DeviseHooks
      def self.install
        Warden::SessionSerializer.prepend(Fetch)
        Warden::Proxy.prepend(SetUser)
        ::Devise::Strategies::Rememberable.prepend(Resume)
        ::Devise::Controllers::Rememberable.prepend(Remember)
        ::Devise::Controllers::SignInOut.prepend(Bypass)
        ::Devise::Models.prepend(PasswordChange)
        Warden::Manager.prepend_before_logout do |_user, warden, options|
          # After a forged request, Devise logs out of an empty substitute for the session, which ends no login.
          guard(warden.env, options[:scope])&.log_out if warden.session_serializer.stored?(options[:scope])
        end
      end

      def self.guard(env, scope)
        Guard.of(env, scope) if ::Devise.mappings.key?(scope&.to_sym)
      end

      # A user that comes from the session.
      module Fetch
        def fetch(scope)
          guard = DeviseHooks.guard(env, scope)
          return super unless guard && stored?(scope)

          user = super
          return user if user && guard.admit(user)

          guard.drop
          nil
        end
      end

      # Every login that Warden stores in the session.
      module SetUser
        def set_user(user, options = {})
          scope = options[:scope] || config.default_scope
          all = config.scope_defaults(scope).merge(options)
          guard = DeviseHooks.guard(env, scope) if user && all[:event] != :fetch && all[:store] != false
          # An error page that asks for the user makes Warden repeat the login that has just failed.
          return if guard&.failed?

          guard&.start(user, remember_for: (user.class.remember_for if user.try(:remember_me)))
          super
        end
      end

      # A user that comes from the "remember me" cookie. After a refusal, Warden tries its other strategies.
      module Resume
        private

        def validate(user)
          super && Guard.of(env, scope).resume(user)
        end
      end

      # Applications call `remember_me` before a login as well as after it.
      module Remember
        def remember_me(user)
          unless request.env['devise.skip_storage']
            Guard.of(request.env, ::Devise::Mapping.find_scope!(user)).remember(user, user.class.remember_for)
          end
          super
        end
      end

      # A login that Warden never sees.
      module Bypass
        def bypass_sign_in(user, scope: nil)
          Guard.of(request.env, scope || ::Devise::Mapping.find_scope!(user)).start(user)
          super
        end
      end

      # Takes part in a transaction of Active Record. A model's `before_commit` would not do: it runs for only one
      # instance of each row, and a later save hides what has changed.
      class BeforeCommit
        def initialize(&action)
          @action = action
        end

        def before_committed!
          @action&.call
          @action = nil
        end

        # A save within another `before_commit` callback comes too late for this one.
        def committed!(**) = before_committed!
        def trigger_transactional_callbacks? = false
        def rolledback!(**) = nil
      end

      # Ends the user's other logins just before the commit, so that a failure leaves the password as it was.
      module PasswordChange
        def self.saved(user)
          return end_logins(user) unless user.class.respond_to?(:connection_pool)

          ending = BeforeCommit.new { end_logins(user) }
          user.class.connection_pool.with_connection { |connection| connection.add_transaction_record(ending) }
        end

        def self.end_logins(user)
          Logins.settings.devise_scopes_of(user).each do |scope|
            guard = Middleware.env && Guard.of(Middleware.env, scope.name)
            guard&.user?(user) ? guard.keep_only_this_device : scope.records.end_all(Login.user_id(user))
          end
        end

        def devise(*)
          super
          return unless respond_to?(:after_update)

          after_update { PasswordChange.saved(self) if try(:saved_change_to_encrypted_password?) }
        end
      end
    end
  end
end
