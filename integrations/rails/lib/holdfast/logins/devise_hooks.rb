# frozen_string_literal: true

require 'devise/models/database_authenticatable'
require 'devise/strategies/rememberable'
require_relative 'devise_proof'
require_relative 'devise_scope'

module Holdfast
  module Logins
    # Connects Devise to the guards, by extending public methods. Warden's callbacks would not do for logins: they run
    # after it has cached the user, some callers skip them, and they can refuse only by aborting the request.
    module DeviseHooks
      def self.install
        extend_methods(Warden::SessionSerializer, Fetch)
        extend_methods(Warden::Proxy, SetUser)
        extend_methods(::Devise::Strategies::Rememberable, Resume)
        extend_methods(::Devise::Controllers::Rememberable, Remember)
        extend_methods(::Devise::Controllers::SignInOut, Bypass)
        extend_methods(::Devise::Models::DatabaseAuthenticatable, DeviseProof::ValidPassword)
        extend_methods(::Devise::Models, AccountChanges)
        Warden::Manager.prepend_before_logout { |_user, warden, options| log_out(warden, options[:scope]) }
        # A record expires with Devise's timeout, so Devise no longer sees the login that it would explain.
        Warden::Manager.before_failure do |env, options|
          options[:message] ||= :timeout if Guards.of(env).timed_out.include?(options[:scope])
        end
      end

      # An extension of a method that is gone would never run, and so leave logins unchecked.
      def self.extend_methods(target, extension)
        missing = extension.instance_methods.find { |name| !target.method_defined?(name) }
        return target.prepend(extension) unless missing

        raise ConfigurationError, "Holdfast cannot see the logins of this Devise or Warden, which lacks #{target}" \
                                  "##{missing}. Upgrade the gem holdfast-logins, or use Devise 4.8 to 5.0."
      end

      def self.guard(env, scope)
        Guard.of(env, scope) if ::Devise.mappings.key?(scope&.to_sym)
      end

      def self.start(env, scope, user, remember_for: nil)
        guard = Guard.of(env, scope)
        guard.start(user, remember_for:, authenticated: DeviseProof.authenticated?(env, guard, user))
      end

      def self.log_out(warden, scope)
        # After a forged request, Devise logs out of an empty substitute for the session, which ends no login.
        guard = guard(warden.env, scope) if warden.session_serializer.stored?(scope)
        # devise_masquerade logs out before it impersonates, and before it returns.
        DeviseProof.in_controller?(warden.env, 'Devise::MasqueradesController') ? guard&.suspend : guard&.log_out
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

          remember_for = user.class.remember_for if guard && user.try(:remember_me)
          DeviseHooks.start(env, scope, user, remember_for:) if guard
          super
        end
      end

      # A user that comes from the "remember me" cookie. After a refusal, Warden tries its other strategies.
      module Resume
        def success!(user, *)
          super if Guard.of(env, scope).resume(user)
        end
      end

      # Applications call `remember_me` before a login as well as after it.
      module Remember
        def remember_me(user)
          return super if request.env['devise.skip_storage']

          super if Guard.of(request.env, ::Devise::Mapping.find_scope!(user)).remember(user, user.class.remember_for)
        end
      end

      # The logins that Warden never sees.
      module Bypass
        def bypass_sign_in(user, scope: nil)
          DeviseHooks.start(request.env, scope || ::Devise::Mapping.find_scope!(user), user)
          super
        end

        # Devise skips Warden for the option `bypass`, and for the current user, whose password then confirms the login.
        def sign_in(user_or_scope, *arguments)
          user = arguments.grep_v(Hash).last || user_or_scope
          is_bypassed = arguments.grep(Hash).last&.[](:bypass)
          env = request.env
          super.tap do
            scope = ::Devise::Mapping.find_scope!(user_or_scope)
            is_confirmed = DeviseProof.password?(env, user) && DeviseHooks.guard(env, scope)&.user?(user)
            DeviseHooks.start(env, scope, user) if is_bypassed || is_confirmed
          end
        end
      end
    end
  end
end
