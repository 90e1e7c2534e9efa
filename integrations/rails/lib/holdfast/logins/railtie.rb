# frozen_string_literal: true

require 'rails'
require 'action_dispatch/railtie'

module Holdfast
  module Logins
    # Checks the logins whenever a session is loaded. A middleware that loaded every session would add a cookie to
    # responses that use none, and which a shared cache may store.
    module CheckedSession
      private

      def load!
        super
        Logins.settings.scopes.each { |scope| Guard.of(@req.env, scope.name) }
      end
    end

    # Lets the guards see the session before Rails saves it, and lets a model find the request.
    class Middleware
      def self.env = Thread.current[:holdfast_logins_env]

      def initialize(app)
        @app = app
      end

      def call(env)
        outer = Middleware.env
        Thread.current[:holdfast_logins_env] = env
        if Logins.settings.scopes.empty?
          raise ConfigurationError, 'Holdfast sees no login: the routes have no devise_for, and ' \
                                    'config.holdfast_logins.session_keys is not set.'
        end
        @app.call(env).tap do
          env[Guard::ENV_KEY]&.values&.each(&:settle)
          Logins.settings.unseen_logins.report(env['rack.session'])
        end
      ensure
        Thread.current[:holdfast_logins_env] = outer
      end
    end

    # Included in every controller.
    module Controller
      private

      def holdfast_logins(scope = nil) = Guard.of(request.env, scope)
    end

    # Installs the gem in the application.
    class Railtie < Rails::Railtie
      config.holdfast_logins = ActiveSupport::OrderedOptions.new
      config.action_dispatch.rescue_responses.merge!(
        'Holdfast::Logins::NotLoggedInError' => :unauthorized,
        'Holdfast::Logins::ReauthenticationRequiredError' => :forbidden
      )

      initializer 'holdfast_logins.hooks' do |app|
        require 'action_dispatch/middleware/session/abstract_store'
        unless ActionDispatch::Request::Session.private_method_defined?(:load!)
          raise ConfigurationError, "Holdfast cannot check the sessions of Rails #{Rails.version}. Upgrade its gem."
        end

        ActionDispatch::Request::Session.prepend(CheckedSession)
        app.middleware.insert_before(Rack::Head, Middleware)
        ActiveSupport.on_load(:action_controller) do
          include Controller
          helper_method :holdfast_logins if respond_to?(:helper_method)
        end
        if defined?(::Devise)
          require_relative 'devise_hooks'
          DeviseHooks.install
        end
      end

      # A wrong setting stops the start, except where Rails builds an image without the application's secrets.
      config.after_initialize { Logins.settings unless ENV.key?('SECRET_KEY_BASE_DUMMY') }

      rake_tasks { load File.expand_path('transition.rake', __dir__) }
    end
  end
end
